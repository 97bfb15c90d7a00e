import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { Cluster } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { programWith } from "../e2e/harness/ownProgram.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

// A cluster is bootstrapped only once, and the last copy of its data is never deleted without consent.

const lab = new Lab();
const cluster = new Cluster(lab);
const REPLACE_DISK = ["--replace", "**:Disk::controller-0-data"];
let hasQuorum = true;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED });
  await lab.must("etcdctl", "put", "kept", "value");
});
afterAll(() => lab.down());
afterEach(async () => {
  const flags = ["--print-value-only", `--consistency=${hasQuorum ? "l" : "s"}`];
  const { stdout } = await lab.must("etcdctl", "@controller-0", "get", "kept", ...flags);
  expect(stdout.trim()).toBe("value");
});

test("by default, a program that leaves out the component deletes nothing", async () => {
  await lab.unset("deletionProtection");
  await lab.mustUp();
  const withoutCluster = programWith(lab, "export {};\n");
  for (const flags of [[], ["--skip-preview"]]) {
    const up = await lab.run("pulumi", "up", "--yes", "--non-interactive", ...flags, ...withoutCluster);
    expect(up.output).toContain("because it is protected");
    expect(up.output).not.toMatch(/ deleted \(/);
    expect(up.status).not.toBe(0);
  }
  await lab.mustUp({ deletionProtection: "false" });
  expect(lab.membersTakenDown()).toEqual([]);
});

test("shrinking to one member restarts no member while another that etcd lists is down", async () => {
  await lab.must("freeze", "controller-2");
  const { output } = await lab.up({ controllerCount: "1", quotaBackendBytes: "4294967296" });
  await lab.must("thaw", "controller-2");
  expect(output).toContain("https://10.240.0.12:2379 is not healthy");
  await untilWell(lab, "controller-2");
  await lab.mustUp();
});

test("controllers added while the only member is down do not bootstrap a second cluster", async () => {
  const id = await cluster.clusterId();
  await breakStart(lab, "controller-0");
  await lab.onHost("controller-0", "systemctl", "stop", "etcd");
  await lab.upRefused({ controllerCount: "3" });
  for (const host of ["controller-1", "controller-2"])
    expect(await lab.onHost(host, "ls", "/var/lib/etcd")).toBe("");
  await repairStart(lab, "controller-0");
  await lab.onHost("controller-0", "systemctl", "restart", "etcd");
  await untilWell(lab, "controller-0");
  await lab.mustUp({ controllerCount: "1" });
  expect(await cluster.clusterId()).toBe(id);
});

test.each(["1", "3"])(
  "--replace does not delete the only member's disk, with controllerCount %s",
  async (count) => {
    await lab.set({ controllerCount: count });
    const preview = await lab.run("pulumi", "preview", "--non-interactive", ...REPLACE_DISK);
    expect(await lab.upRefused({}, ...REPLACE_DISK)).toContain("already exists");
    expect(preview.output).toContain("controller-0: Pulumi would replace its data disk");
    expect(lab.membersTakenDown()).toEqual([]);
  },
);

test("--replace does not delete the last disk with data, while the others have lost theirs on running VMs", async () => {
  await lab.mustUp({ controllerCount: "3" });
  hasQuorum = false;
  for (const host of ["controller-1", "controller-2"])
    await lab.onHost(host, "sh", "-c", "systemctl stop etcd && rm -r /var/lib/etcd/member");
  const preview = await lab.run("pulumi", "preview", "--non-interactive", ...REPLACE_DISK);
  expect(preview.output).toContain("controller-0: Pulumi would replace its data disk");
  expect(await lab.upRefused({}, ...REPLACE_DISK)).toContain("already exists");
});
