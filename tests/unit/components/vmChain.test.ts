import { build, cloudOf, commandsBefore, marksOf } from "./build";
import type { Cloud, Graph } from "./mocks";

jest.mock("../../../components/endRun", () => ({ endRun: jest.fn() }));

const OTHER_TYPE = { machineType: "e2-standard-4" };

describe("VMs that are stopped or replaced", () => {
  let graph: Graph;
  beforeAll(async () => {
    graph = await build(OTHER_TYPE, {});
  });

  test("are changed one after the other, with their disks, each once the member before is healthy", () => {
    for (const resource of ["controller-0", "controller-0-data"]) {
      expect(commandsBefore(graph, resource)).toEqual(["etcd-vm-gate"]);
    }
    expect(commandsBefore(graph, "etcd-vm-gate")).toEqual([]);
    for (const i of [1, 2]) {
      expect(commandsBefore(graph, `controller-${i}`)).toEqual([`member-${i - 1}-converge`]);
      expect(commandsBefore(graph, `controller-${i}-data`)).toEqual([`member-${i - 1}-converge`]);
    }
  });

  test("have members that wait for their own phases and the member before alone", () => {
    expect(commandsBefore(graph, "member-0-converge")).toEqual(["member-0-bootstrap"]);
    expect(commandsBefore(graph, "member-1-converge")).toEqual(["member-0-converge", "member-1-bootstrap"]);
    expect(commandsBefore(graph, "member-2-converge")).toEqual(["member-1-converge", "member-2-bootstrap"]);
  });

  test("make the members around them look at each other, each before the next VM goes", () => {
    const mark = (i: number, option: string) =>
      new RegExp(`"${option}": "(\\w+)`).exec(String(graph.one(`member-${i}-converge`).inputs.create))?.[1];
    const before = marksOf();
    for (const i of [0, 1, 2]) expect(mark(i, "vm")).not.toBe(before[`controller-${i}`]);
    expect([0, 1, 2].map((i) => mark(i, "next"))).toEqual([mark(1, "vm"), mark(2, "vm"), "none"]);
  });

  test("are checked anew by a run that goes on with the change", async () => {
    const again = await build(OTHER_TYPE, {});
    for (const check of ["etcd-vm-gate", "member-0-converge", "member-1-converge"])
      expect(again.one(check).inputs).not.toEqual(graph.one(check).inputs);
    expect(again.one("member-2-converge").inputs).toEqual(graph.one("member-2-converge").inputs);
  });
});

test.each([
  ["is new", {}, undefined],
  ["is as it was", {}, {}],
  [
    "has other labels, an other etcd and more quota",
    { labels: '{"a":"b"}', quotaBackendBytes: "4294967296", etcdVersion: "3.5.33" },
    {},
  ],
  ["grows", { controllerCount: "5" }, {}],
  ["shrinks", {}, { controllerCount: "5" }],
])("a cluster that %s has its VMs in parallel, and its members one by one", async (_what, now, before) => {
  const graph = await build(now, before);
  expect(commandsBefore(graph, "controller-2")).toEqual([]);
  const bootstraps = graph
    .byType(":Command")
    .flatMap(({ name }) => (name.endsWith("-bootstrap") ? [name] : []));
  expect(commandsBefore(graph, "member-0-converge")).toEqual(bootstraps.sort());
  expect(commandsBefore(graph, "member-2-converge")).toEqual(["member-1-converge", ...bootstraps].sort());
});

test.each([
  ["image", "projects/debian-cloud/global/images/family/debian-13"],
  ["machineType", "n2-standard-4"],
  ["bootDiskSizeGb", "30"],
  ["dataDiskType", "pd-balanced"],
  ["dataDiskSizeGb", "100"],
  ["zones", '["us-west1-b", "us-west1-a", "us-west1-c"]'],
  ["canIpForward", "false"],
  ["serviceAccountEmail", "a@p.iam.gserviceaccount.com"],
  ["diskKmsKey", "projects/p/locations/l/keyRings/r/cryptoKeys/k"],
  ["backupBucket", "my-backups"],
])("another %s puts the VMs into the chain", async (name, value) => {
  const graph = await build({ [name]: value }, {});
  expect(commandsBefore(graph, "controller-2")).toEqual(["member-1-converge"]);
});

const diskIs =
  (changed: Record<string, unknown>): Cloud =>
  (token, asked) =>
    token.endsWith(":getDisk") && asked.name === "controller-1-etcd-data"
      ? { ...cloudOf()(token, asked), ...changed }
      : cloudOf()(token, asked);

test.each<[string, Cloud, string[]]>([
  ["a failed run has made of something else", cloudOf({}, { labels: {} }), ["member-1-converge"]],
  ["somebody has given another type", cloudOf({}, { machineType: "e2-highmem-8" }), ["member-1-converge"]],
  ["a failed run has given another disk", diskIs({ size: 20 }), ["member-1-converge"]],
  ["is as it was", cloudOf(), []],
])("a VM that %s chains all, though the settings are those of the last up", async (_what, cloud, before) => {
  const graph = await build({}, {}, cloud);
  expect(commandsBefore(graph, "controller-2")).toEqual(before);
  expect(commandsBefore(graph, "controller-0")).toEqual(before.length > 0 ? ["etcd-vm-gate"] : []);
});

test("what a first up that failed has left chains nothing: its members may wait for each other", async () => {
  const graph = await build({}, undefined, cloudOf({}, { machineType: "e2-highmem-8" }));
  expect(commandsBefore(graph, "controller-2")).toEqual([]);
});

test("another bucket for backups changes no VM", async () => {
  const graph = await build({ backupBucket: "b-2" }, { backupBucket: "b-1" });
  expect(commandsBefore(graph, "controller-2")).toEqual([]);
});

test("a cluster of an earlier release has the fingerprints that it had, so that taking it over chains nothing", () => {
  expect(marksOf()).toEqual({
    "controller-0": "22731c77f3ff9435",
    "controller-1": "1b8a4659e7ae10de",
    "controller-2": "ba7feb1712f8b315",
  });
  expect(marksOf({ sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' })["controller-1"]).toBe(
    "88d02a5c2c17a556",
  );
});

test("a member whose VM is off comes back before the gate asks it, and no other VM is changed before", async () => {
  const graph = await build(OTHER_TYPE, {}, cloudOf({}, { currentStatus: "TERMINATED" }));
  expect(commandsBefore(graph, "controller-1")).toEqual([]);
  expect(commandsBefore(graph, "member-1-converge")).toEqual(["member-1-bootstrap"]);
  expect(commandsBefore(graph, "etcd-vm-gate")).toEqual(["member-1-converge"]);
  expect(commandsBefore(graph, "controller-0")).toEqual(["etcd-vm-gate"]);
  expect(commandsBefore(graph, "controller-2")).toEqual(["member-0-converge"]);
});

describe("the gate before the first VM", () => {
  test("asks the second controller, by what is known before any VM is changed", async () => {
    const graph = await build(OTHER_TYPE, {});
    const { connection, stdin } = graph.one("etcd-vm-gate").inputs;
    expect(JSON.stringify(connection)).toContain('"host":"10.240.0.11"');
    expect(graph.optionsOf("etcd-vm-gate").dependencies).not.toContain("controller-1");
    expect(stdin).toMatch(
      /\n\}\npython3 -B \. vm-gate '\{\n {2}"name": "controller-0",\n {2}"vm": "\w+ [\w-]+",\n {2}"members": "",\n {2}"restores": "",\n.*\n\}'\n\}\nmain <\/dev\/null\n$/,
    );
  });

  test("is another one only when the first VM is", async () => {
    const script = async (raw: Record<string, string>) => (await build(raw)).one("etcd-vm-gate").inputs.stdin;
    const now = await script({});
    expect(await script({ controllerCount: "5", quotaBackendBytes: "4294967296" })).toBe(now);
    expect(await script(OTHER_TYPE)).not.toBe(now);
  });

  test("comes last when the second controller is no member yet", async () => {
    const graph = await build(OTHER_TYPE, { controllerCount: "1", etcdVersion: "3.5.33" });
    expect(commandsBefore(graph, "etcd-vm-gate")).toEqual(["etcd-membership"]);
    expect(commandsBefore(graph, "controller-0")).toEqual([]);
  });

  test("is none where a single member has no one to ask", async () => {
    const graph = await build({ controllerCount: "1", etcdVersion: "3.5.33" }, {});
    expect(graph.byType(":Command").map(({ name }) => name)).not.toContain("etcd-vm-gate");
  });

  describe("with public addresses", () => {
    const EXTERNAL = { sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' };

    test("asks at the address that the second VM has now", async () => {
      const graph = await build({ ...EXTERNAL, ...OTHER_TYPE }, EXTERNAL);
      expect(commandsBefore(graph, "controller-0")).toEqual(["etcd-vm-gate"]);
      expect(JSON.stringify(graph.one("etcd-vm-gate").inputs.connection)).toContain(
        '"host":"live-controller-1"',
      );
    });

    test("comes last where it has none yet", async () => {
      const graph = await build(EXTERNAL, {});
      expect(commandsBefore(graph, "controller-0")).toEqual([]);
      expect(commandsBefore(graph, "controller-1")).toEqual(["member-0-converge"]);
      expect(commandsBefore(graph, "etcd-vm-gate")).toEqual(["etcd-membership"]);
    });

    test("is asked inside when it goes back to internal addresses", async () => {
      const graph = await build({}, EXTERNAL);
      expect(JSON.stringify(graph.one("etcd-vm-gate").inputs.connection)).toContain('"host":"10.240.0.11"');
    });
  });
});

describe("a restore", () => {
  const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";
  const restores = (graph: Graph) =>
    graph.byType(":Command").flatMap(({ name }) => (name.includes("-restore-") ? [name] : []));

  test("comes after every install and before any start, and all VMs come before it", async () => {
    const graph = await build({ restoreFrom }, {});
    const [first = "", , third = ""] = restores(graph);
    expect(commandsBefore(graph, third)).toEqual([0, 1, 2].map((index) => `member-${index}-install`));
    expect(commandsBefore(graph, "member-0-bootstrap")).toEqual(
      ["member-0-install", ...restores(graph)].sort(),
    );
    expect(commandsBefore(graph, "controller-2")).toEqual(["etcd-vm-gate"]);
    expect(graph.one(first).inputs.create).toContain(`"backup": "${restoreFrom}"`);
    expect(String(graph.one("etcd-vm-gate").inputs.stdin)).toContain(`"restores": "${restoreFrom}"`);
    expect(graph.optionsOf(first).ignoreChanges).toEqual(["create", "connection"]);
  });

  test("is over in the next run: who comes then restores nothing, and VMs go one by one", async () => {
    const raw = { restoreFrom, controllerCount: "5", machineType: "n2-standard-4" };
    const graph = await build(raw, { restoreFrom });
    expect(restores(graph)).toHaveLength(5);
    for (const name of restores(graph)) expect(graph.one(name).inputs.create).toContain('"backup": ""');
    // Its own restore alone, whose run it is told.
    expect(commandsBefore(graph, "member-0-bootstrap")).toEqual([
      "member-0-install",
      expect.stringMatching(/^member-0-restore-/),
    ]);
    expect(commandsBefore(graph, "controller-2")).toEqual(["member-1-converge"]);
  });
});
