import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recovered, runRecover } from "../../../../cli/commands/recover.ts";
import { capturedOutput } from "./fakeControllers.ts";

const PROVIDER = {
  urn: "urn:pulumi:dev::etcd-on-gce::pulumi:providers:gcp::default_9_35_0",
  type: "pulumi:providers:gcp",
  inputs: { project: "etcd-lab" },
};

function resource(type: string, name: string, inputs: object, more: object = {}) {
  return { urn: `urn:pulumi:dev::etcd-on-gce::${type}::${name}`, type, inputs, ...more };
}

const exported = (pending: object[], resources: object[] = []) =>
  JSON.stringify({
    version: 3,
    deployment: { manifest: {}, resources: [PROVIDER, ...resources], pending_operations: pending },
  });
const creating = (resource: object) => ({ type: "creating", resource });
const deploymentOf = (text: string) =>
  (
    JSON.parse(recovered(text)?.state ?? "{}") as {
      deployment: { resources: Record<string, unknown>[]; pending_operations: unknown[] };
    }
  ).deployment;

test("a state without pending operations is left unchanged", () => {
  expect(recovered(exported([]))).toBeUndefined();
});

describe("after a failed `--replace '**'`", () => {
  const stack = (outputs: object, more = {}) =>
    resource("pulumi:pulumi:Stack", "dev", {}, { outputs, ...more });
  const founders = (names: string[], more = {}) =>
    resource(
      "pulumi:index:Stash",
      "etcd-founders",
      { input: names },
      { outputs: { output: names }, ...more },
    );
  const OUTPUTS = { contractVersion: 1 };
  const old = [stack(OUTPUTS, { delete: true }), founders(["controller-0"], { delete: true })];

  test("the outputs and the founders are put back, also if it failed twice", () => {
    const deleted = [stack({}, { delete: true }), founders([], { delete: true }), ...old];
    expect(deploymentOf(exported([], [stack({}), founders([]), ...deleted])).resources).toEqual([
      PROVIDER,
      stack(OUTPUTS),
      founders(["controller-0"]),
      ...deleted,
    ]);
  });

  test("the founders keep their date, from which `restore latest` would conclude that the cluster started over", () => {
    const original = founders(["controller-0"], { created: "2026-01-01T00:00:00Z" });
    const replaced = [founders([], { created: "2026-02-01T00:00:00Z" }), { ...original, delete: true }];
    expect(deploymentOf(exported([], replaced)).resources).toEqual([PROVIDER, original, replaced[1]]);
  });

  test("records that have content, or nothing to go back to, are left alone", () => {
    const newer = [stack({ contractVersion: 1, generation: 2 }), founders(["controller-1"])];
    expect(recovered(exported([], [...newer, ...old]))).toBeUndefined();
    expect(recovered(exported([], [stack({}), founders([])]))).toBeUndefined();
  });
});

const ZONAL = { name: "controller-1", zone: "us-west1-b" };
const REGIONAL = { name: "controller-1", region: "us-west1" };
test.each([
  ["gcp:compute/instance:Instance", ZONAL, "projects/etcd-lab/zones/us-west1-b/instances/controller-1"],
  ["gcp:compute/disk:Disk", ZONAL, "projects/etcd-lab/zones/us-west1-b/disks/controller-1"],
  ["gcp:compute/address:Address", REGIONAL, "projects/etcd-lab/regions/us-west1/addresses/controller-1"],
  ["gcp:compute/network:Network", { name: "vpc" }, "projects/etcd-lab/global/networks/vpc"],
  [
    "gcp:compute/subnetwork:Subnetwork",
    REGIONAL,
    "projects/etcd-lab/regions/us-west1/subnetworks/controller-1",
  ],
  ["gcp:compute/firewall:Firewall", { name: "ssh" }, "projects/etcd-lab/global/firewalls/ssh"],
  ["gcp:compute/router:Router", REGIONAL, "projects/etcd-lab/regions/us-west1/routers/controller-1"],
  [
    "gcp:compute/routerNat:RouterNat",
    { ...REGIONAL, router: "r", project: "other" },
    "other/us-west1/r/controller-1",
  ],
  [
    "gcp:serviceaccount/account:Account",
    { accountId: "etcd-controller" },
    "projects/etcd-lab/serviceAccounts/etcd-controller@etcd-lab.iam.gserviceaccount.com",
  ],
])("%s is put at the end of the state, by its ID", (type, inputs, id) => {
  const { resources, pending_operations } = deploymentOf(exported([creating(resource(type, "it", inputs))]));
  expect(resources.at(-1)).toMatchObject({ id, dependencies: [], refreshBeforeUpdate: true });
  expect(resources.at(-1)?.outputs).toEqual({ project: "etcd-lab", ...inputs });
  expect(pending_operations).toEqual([]);
});

describe("a refresh encrypts only the outputs that were secret before it", () => {
  const secret = {
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    ciphertext: "v1:a:b",
  };
  const metadata = { "enable-oslogin": "FALSE", "startup-script": secret };
  const vm = (more = {}) =>
    resource("gcp:compute/instance:Instance", "controller-1", { ...ZONAL, metadata }, more);

  test("so an added VM's startup script is a secret output", () => {
    expect(deploymentOf(exported([creating(vm())])).resources.at(-1)).toMatchObject({
      outputs: { metadata },
    });
  });

  // Pulumi leaves empty outputs out of an export.
  test.each([{}, { outputs: {} }])("so a VM of format a18383a4 with %j gets its outputs", (more) => {
    const state = exported([], [vm({ id: "the-id", ...more })]);
    expect(deploymentOf(state).resources).toEqual([
      PROVIDER,
      vm({ id: "the-id", outputs: { project: "etcd-lab", ...ZONAL, metadata }, refreshBeforeUpdate: true }),
    ]);
    expect(recovered(state)?.urns).toEqual([vm().urn]);
    expect(recovered(recovered(state)?.state ?? "")).toBeUndefined();
  });

  test("but outputs from Google, and other kinds of resources, are left alone", () => {
    const component = resource("etcd-on-gce:index:Network", "etcd", { name: "vpc" });
    expect(recovered(exported([], [vm({ outputs: { instanceId: "7" } }), component]))).toBeUndefined();
  });
});

test("pending phases, keys, updates and deletions leave the state's resources unchanged", () => {
  const disk = resource("gcp:compute/disk:Disk", "disk", ZONAL, { id: "was", outputs: ZONAL });
  const pending = [
    creating(resource("command:remote:Command", "member-0-install", {})),
    { type: "updating", resource: disk },
    { type: "deleting", resource: disk },
  ];
  expect(deploymentOf(exported(pending, [disk])).resources).toEqual([PROVIDER, disk]);
});

test("a replacement VM takes the old one's position, and depends only on earlier resources", () => {
  const old = resource("gcp:compute/instance:Instance", "controller-1", ZONAL, { pendingReplacement: true });
  const disk = resource("gcp:compute/disk:Disk", "disk", ZONAL);
  const later = resource("command:remote:Command", "member-0-converge", {});
  const made = { ...old, pendingReplacement: undefined, dependencies: [disk.urn, later.urn] };
  const { resources } = deploymentOf(exported([creating(made)], [disk, old, later]));
  expect(resources.map(({ urn }) => urn)).toEqual([PROVIDER.urn, disk.urn, old.urn, later.urn]);
  expect(resources[2]).toMatchObject({ dependencies: [disk.urn], id: expect.stringContaining("instances") });
  expect(resources[2]).not.toHaveProperty("pendingReplacement");
});

test("an input that is not a string cannot be used in an ID", () => {
  const disk = resource("gcp:compute/disk:Disk", "disk", { name: { secret: true }, zone: "z" });
  expect(() => recovered(exported([creating(disk)]))).toThrow(/its name is a secret or a map/);
});

describe("the command", () => {
  let directory: string;
  const path = process.env.PATH;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "recover-"));
    const disk = resource("gcp:compute/disk:Disk", "controller-0-data", ZONAL);
    writeFileSync(join(directory, "export.json"), exported([creating(disk)]));
    process.env.PATH = `${directory}:${path}`;
  });
  afterEach(() => {
    process.env.PATH = path;
    rmSync(directory, { recursive: true });
  });

  capturedOutput();

  function standIn(onImport: string) {
    const script = `#!/bin/sh\ncase "$1 $2" in "stack export") cat ${directory}/export.json ;; "stack import") ${onImport} ;; esac\n`;
    writeFileSync(join(directory, "pulumi"), script);
    chmodSync(join(directory, "pulumi"), 0o755);
  }

  const REPEAT =
    "If a restore was killed, repeat that command. Otherwise run `pulumi up --refresh --stack dev`, with any other flags that the killed run had.";

  test("imports the state and prints the next step", () => {
    standIn(`echo "$@" >${directory}/words; cat >${directory}/imported.json`);
    expect(runRecover({ stack: "dev" })).toBe(`Repaired in the state:\n  controller-0-data\n${REPEAT}\n`);
    expect(readFileSync(join(directory, "words"), "utf8")).toBe(
      "stack import --non-interactive --stack dev\n",
    );
    expect(readFileSync(join(directory, "imported.json"), "utf8")).toContain("zones/us-west1-b/disks");
  });

  test("with nothing to repair, names the way out for any resource that the state has lost", () => {
    standIn("exit 1");
    writeFileSync(join(directory, "export.json"), JSON.stringify({ deployment: { resources: [] } }));
    expect(runRecover({ stack: "dev" })).toContain(REPEAT);
    expect(runRecover({})).toMatch(
      /no pending operations.*409 because a disk, a VM or another resource already exists.*#a-resource-is-missing-from-the-state/s,
    );
  });

  test("reports who has locked the stack", () => {
    standIn(
      'echo "error: the stack is currently locked by 1 lock(s): created by me@there (pid 7)" >&2; exit 255',
    );
    expect(() => runRecover({})).toThrow(/locked by 1 lock\(s\): created by me@there/);
  });
});
