import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { programFiles } from "../../client/remoteFiles";
import { installInto } from "../installed";
import { testCertificates } from "./cases/certificates";
import { Backups } from "./harness/backups";
import { Cluster, controllers } from "./harness/cluster";
import { Lab, UP } from "./harness/lab";
import { lastingParts } from "./harness/lasting";
import { bootAsProduction } from "./harness/production";
import { commitOf, PROGRAM, programOf } from "./harness/releasedProgram";

/** The latest release. The soak tests take over clusters of the earlier ones. */
const RELEASED = commitOf("0.11.0");
/** A commit whose index.ts still added the last outputs to the cluster itself. */
const EARLIER = "f6a11969d1a8eced4d79225ffde7e2f664639ad2";
const DESTROY = ["pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive"];

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(async () => {
  await bootAsProduction(lab, backups);
  await lab.must(...UP, "-C", programOf(RELEASED, lab, [...PROGRAM, "client"]));
  await lab.must("etcdctl", "put", "written", "before");
});
afterAll(() => lab.down());

test("the tool reads the cluster while its controllers still have the released program", async () => {
  expect((await lab.must("tool", "status")).stdout).toMatch(/^controller-\d .* leader /m);
});

test("one up takes over the cluster, without replacing or restarting anything", async () => {
  const before = await lastingParts(lab);
  expect(before.resources.length).toBeGreaterThan(30);
  await lab.mustUp();
  expect(await lastingParts(lab)).toEqual(before);
  expect((await lab.must("etcdctl", "get", "written", "--print-value-only")).stdout.trim()).toBe("before");
  await backups.retryFailed(controllers(3));
  await cluster.expectAsDeclared();
  const installed = await lab.onHost("controller-0", "find", "/usr/local/lib", "-path", "*/etcd-node*.py");
  const modules = Object.keys(programFiles()).map((name) => `/usr/local/lib/etcd-node/${name}`);
  expect(installed.trim().split("\n").sort()).toEqual(modules.sort());
});

// tests/soak/cases/destroy.ts tries the other forms of the command.
test("deletion protection keeps destroy from deleting anything, and the next up changes nothing", async () => {
  expect((await lab.run(...DESTROY)).output).toContain("because it is protected");
  await lab.mustUp({}, "--expect-no-changes");
});

test("an earlier index.ts declares the same cluster", async () => {
  const program = programOf(EARLIER, lab, ["index.ts"]);
  await lab.must("pulumi", "preview", "-C", program, "--non-interactive", "--expect-no-changes");
});

test("the installed package declares the same cluster from a plain JavaScript module", async () => {
  const program = join(lab.dir, "own-program");
  mkdirSync(program);
  installInto(program);
  const files = {
    "Pulumi.yaml": "name: etcd-on-gce\nmain: index.js\nruntime: nodejs\n",
    // The lab keeps the stack's settings only while this file matches the one in the checkout.
    "Pulumi.lab.yaml": readFileSync(join(__dirname, "../../Pulumi.lab.yaml"), "utf8"),
    "package.json": '{ "type": "module" }',
    "index.js": `import { EtcdCluster, stackSettings } from "etcd-on-gce";
export default new EtcdCluster("etcd", stackSettings()).outputs();
`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(program, name), text);
  await lab.must("pulumi", "preview", "-C", program, "--non-interactive", "--expect-no-changes");
});

describe("certificates", () => testCertificates(lab));

test("once a run has turned the protection off, destroy leaves nothing behind", async () => {
  await lab.mustUp({ deletionProtection: "false" });
  await lab.must(...DESTROY);
  expect(JSON.parse(await lab.plainState()).deployment.resources ?? []).toEqual([]);
  for (const collection of ["zones/us-west1-a/disks", "global/firewalls", "global/networks"])
    expect(await lab.api("GET", collection)).not.toHaveProperty("items");
});
