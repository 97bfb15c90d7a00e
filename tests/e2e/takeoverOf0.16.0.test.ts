import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installInto } from "../installed.ts";
import { testCertificates } from "./cases/certificates.ts";
import { LabMonitoring } from "./harness/monitoring.ts";
import { bootAsProduction } from "./harness/production.ts";
import { HOSTS, Takeover } from "./harness/takeover.ts";

// The latest release stands for the newest format, 5644450f. The soak suites take over the other formats.

const DESTROY = ["pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive"];

const takeover = new Takeover("0.16.0");
const { lab, backups } = takeover;

beforeAll(async () => {
  await bootAsProduction(lab, backups);
  await takeover.create();
});
afterAll(() => lab.down());

takeover.testOldRestore();
takeover.testStatus();
takeover.testUp({ hasTenYearCertificates: true });
takeover.testRestoreAgain();

test("verify notes that it has no alerts, and turning them on starts the reports without a restart", async () => {
  expect((await lab.run("verify")).output).toMatch(/^Note: This cluster is protected, but has no alerts/m);
  const [monitoring, startMs, pids] = [
    new LabMonitoring(lab),
    Date.now(),
    await takeover.cluster.pids(HOSTS),
  ];
  await monitoring.letControllersReport();
  await lab.mustUp({ alerts: "true" });
  await monitoring.untilReported(startMs);
  expect(await takeover.cluster.pids(HOSTS)).toEqual(pids);
  // The later tests run `verify`, which would report the policies as missing.
  await lab.mustUp({ alerts: "false" });
});

// tests/soak/cases/destroy.ts tries the other forms of the command.
test("deletion protection keeps destroy from deleting anything, and the next up changes nothing", async () => {
  expect((await lab.run(...DESTROY)).output).toContain("because it is protected");
  await lab.mustUp({}, "--expect-no-changes");
});

test("the installed package declares the same cluster from a plain JavaScript module", async () => {
  const program = join(lab.dir, "own-program");
  mkdirSync(program);
  installInto(program);
  const files = {
    "Pulumi.yaml": "name: etcd-on-gce\nmain: index.js\nruntime: nodejs\n",
    // The lab keeps the stack's settings only while this file matches the one in the checkout.
    "Pulumi.lab.yaml": readFileSync(join(import.meta.dirname, "../../Pulumi.lab.yaml"), "utf8"),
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
