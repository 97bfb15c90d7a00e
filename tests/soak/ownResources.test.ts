import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { commentOnPreview } from "../e2e/harness/pullRequest.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram.ts";
import { installInto } from "../installed.ts";
import { manualBlock } from "../manual/blocks.ts";

// A team's index.js with resources of its own: the manual's example, and a Command that uses the CA certificate.

const [FIRST_LINES, LAST_LINE] = manualBlock("own-resources-in-commonjs").split("// …");
const EXAMPLE = FIRST_LINES + manualBlock("own-resources").replace(/^(import|export) .*/gm, "") + LAST_LINE;
const COMMAND = `
new (require("@pulumi/command").remote.Command)("copy-ca", {
  connection: cluster.vms[0].connection,
  create: "cat >/var/tmp/ca.pem",
  stdin: etcd.caCertPem,
  addPreviousOutputInEnv: false,
}, { dependsOn: [cluster] });
`;
const ALLOW_INTERNAL = `
new gcp.compute.Firewall("allow-internal", {
  name: "allow-internal",
  network: etcd.networkSelfLink,
  allows: [{ protocol: "tcp" }],
  sourceRanges: ["10.240.0.0/24"],
});
`;
const PROGRAM = EXAMPLE + COMMAND;

const lab = new Lab();
const repository = join(lab.dir, "repository");
const IN_REPOSITORY = ["-C", repository];

async function commentOn(program: string): Promise<string> {
  writeFileSync(join(repository, "index.js"), program);
  return (await commentOnPreview(lab, { pulumiFlags: IN_REPOSITORY }))[1];
}

/** The team's resources are not even listed as changing. */
async function expectRoutine(): Promise<void> {
  const comment = await commentOn(PROGRAM);
  expect(comment).toMatch(/\*\*Safe\.\*\*.*~ etcd-membership/s);
  expect(comment).not.toMatch(/control-plane|copy-ca/);
}

beforeAll(async () => {
  await lab.boot();
  await lab.set({ etcdVersion: RECOMMENDED, ...sumOf(RECOMMENDED) });
  const released = programOf(commitOf("0.14.0"), lab);
  const source = PROGRAM.replace('"etcd-on-gce"', '"./components"');
  writeFileSync(join(released, "index.ts"), `// @ts-nocheck\n${source}`);
  await lab.must(...UP, "-C", released);

  mkdirSync(repository);
  installInto(repository);
  writeFileSync(join(repository, "Pulumi.yaml"), "name: etcd-on-gce\nmain: index.js\nruntime: nodejs\n");
  // The lab keeps the stack's settings only while this file matches the one in the checkout.
  copyFileSync(join(import.meta.dirname, "../../Pulumi.lab.yaml"), join(repository, "Pulumi.lab.yaml"));
});
afterAll(() => lab.down());

test("the takeover of 0.14.0 is safe, and can follow a saved plan", async () => {
  await expectRoutine();
  const plan = join(lab.dir, "plan.json");
  lab.env.PULUMI_EXPERIMENTAL = "true";
  await lab.must("pulumi", "preview", "--non-interactive", "--save-plan", plan, ...IN_REPOSITORY);
  await lab.mustUp({}, "--plan", plan, ...IN_REPOSITORY);
  delete lab.env.PULUMI_EXPERIMENTAL;
  expect(await commentOn(PROGRAM)).toContain("Safe: nothing changes.");
});

test("a patch release of etcd is safe", async () => {
  const deployed = lab.settings();
  // A preview downloads nothing, so the release does not have to exist.
  await lab.set({ etcdVersion: RECOMMENDED.replace(/\d+$/, "9999"), etcdSha256: "a".repeat(64) });
  await expectRoutine().finally(() => lab.putSettings(deployed));
});

test("the example has made its VM, and deleting or moving that VM asks for a second look", async () => {
  const { metadata } = (await lab.api("GET", "zones/us-west1-a/instances/control-plane-0")) as {
    metadata: { items: object[] };
  };
  expect(metadata.items).toEqual([{ key: "etcd-ca", value: (await lab.outputs()).caCertPem }]);
  expect(await commentOn(EXAMPLE.replace(/^new gcp.compute.Instance.*?^}\);/ms, ""))).toMatch(
    /Take a second look.*control-plane-0 \S*Instance\S* is deleted/s,
  );
  expect(await commentOn(EXAMPLE.replace("us-west1-a", "us-west1-b"))).toMatch(
    /Take a second look.*control-plane-0 \S*Instance\S* is replaced/s,
  );
});

test("a rule without target tags asks for a second look, and verify notes it", async () => {
  const verify = async () => (await lab.must("tool", "verify", ...IN_REPOSITORY)).output;
  expect(await verify()).not.toMatch(/firewall rule/);
  expect(await commentOn(PROGRAM + ALLOW_INTERNAL)).toMatch(/Take a second look.*allow-internal opens/s);
  await lab.mustUp({}, ...IN_REPOSITORY);
  expect(await verify()).toMatch(/^Note: The firewall rule allow-internal opens/m);
});
