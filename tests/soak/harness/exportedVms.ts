import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../../e2e/harness/backups";
import { Cluster, controllers } from "../../e2e/harness/cluster";
import { Lab, UP } from "../../e2e/harness/lab";
import { programWith } from "../../e2e/harness/ownProgram";
import { bootAsProduction } from "../../e2e/harness/production";
import { commitOf, PROGRAM, programOf } from "../../e2e/harness/releasedProgram";

const ROOT = join(__dirname, "../../..");
const HOSTS = controllers(3);
const EXPECT_NO_CHANGES = ["pulumi", "preview", "--non-interactive", "--expect-no-changes"];

/** Runs a Command of its own on each controller, through IAP, and exports the VMs. */
const exporter = (property: string) => `
import { remote } from "@pulumi/command";
import { EtcdCluster, stackSettings } from "./components";

const cluster = new EtcdCluster("etcd", stackSettings());
for (const vm of cluster.vms) {
  const inputs = { create: "echo exporter >>/var/tmp/runs", addPreviousOutputInEnv: false };
  const { name } = vm.controller;
  new remote.Command(\`\${name}-direct\`, { ...inputs, connection: vm.connection }, { dependsOn: [cluster] });
  new remote.Command(\`\${name}-spread\`, { ...inputs, connection: { ...vm }.${property} }, { dependsOn: [cluster] });
}
export const etcd = cluster.outputs();
export const vms = cluster.vms;
`;

/** Logs in with the exported connections. It uses the VMs' own addresses, because the tunnels end with the exporter. */
const reader = (property: string) => `
const { remote } = require("@pulumi/command");
const pulumi = require("@pulumi/pulumi");

const vms = new pulumi.StackReference("organization/etcd-on-gce/lab").requireOutput("vms");
for (const index of [0, 1, 2]) {
  const connection = vms[index].apply(({ ip, ${property}: { user, privateKey, hostKey } }) => ({ host: ip, user, privateKey, hostKey }));
  new remote.Command(\`read-\${index}\`, { connection, create: "echo reader >>/var/tmp/runs", addPreviousOutputInEnv: false });
}
`;

/**
 * Tests the upgrade of a program that spreads and exports `cluster.vms`, and of a stack that reads them.
 *
 * @param property where that release's VMs have their connection, once they are spread or exported.
 */
export function testExportedVmsOf(release: string, property: string): void {
  const lab = new Lab();
  const cluster = new Cluster(lab);
  const readerDir = join(lab.dir, "reader");
  const runs = () => Promise.all(HOSTS.map((host) => lab.onHost(host, "cat", "/var/tmp/runs")));
  const EACH_ONCE = HOSTS.map(() => "exporter\nexporter\nreader");

  beforeAll(async () => {
    await bootAsProduction(lab, new Backups(lab));
    const released = programOf(commitOf(release), lab, [...PROGRAM, "client"]);
    writeFileSync(join(released, "index.ts"), exporter(property));
    await lab.must(...UP, "-C", released);

    mkdirSync(readerDir);
    symlinkSync(join(ROOT, "node_modules"), join(readerDir, "node_modules"));
    writeFileSync(join(readerDir, "Pulumi.yaml"), "name: reader\nmain: index.js\nruntime: nodejs\n");
    writeFileSync(join(readerDir, "index.js"), reader(property));
    await lab.must(...UP, "-C", readerDir);
  });
  afterAll(() => lab.down());

  test(`the upgrade from ${release} reruns none of the program's own Commands, and restarts no member`, async () => {
    expect(await runs()).toEqual(EACH_ONCE);
    const pids = await cluster.pids(HOSTS);
    const program = programWith(lab, exporter(property));
    await lab.must(...UP, ...program);
    expect(await runs()).toEqual(EACH_ONCE);
    expect(await cluster.pids(HOSTS)).toEqual(pids);
  });

  test("the stack that reads the exported VMs has nothing to change", async () => {
    await lab.must(...EXPECT_NO_CHANGES, "-C", readerDir);
    await lab.must(...UP, "-C", readerDir);
    expect(await runs()).toEqual(EACH_ONCE);
  });
}
