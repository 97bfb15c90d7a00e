import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups";
import { Cluster, controllers } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";

// Tests the status, backup, defrag and restore commands on one cluster.

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
const file = join(lab.dir, "snapshot.db");
let address: string;

/** Also prints the output, so that it can be read as an operator would see it. */
async function tool(exitCode: number, ...args: string[]): Promise<string> {
  const { status, output } = await lab.run("tool", ...args);
  process.stderr.write(`\n$ etcd-on-gce ${args.join(" ")}\n${output}\n`);
  expect(status).toBe(exitCode);
  return output;
}

async function expectRestored(value: string, servedBefore: number): Promise<void> {
  expect(await backups.valueOf("key")).toBe(value);
  expect(await backups.revision(HOSTS)).toBeGreaterThan(servedBefore);
  expect(readFileSync(join(lab.dir, `${backups.bucket}.roles`), "utf8")).not.toContain("objectViewer");
}

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: "3.5.33", quotaBackendBytes: "67108864" });
});
afterAll(() => lab.down());

test("status and backup work on a healthy cluster", async () => {
  await backups.put("key", "in the file");
  await tool(0, "backup", "--output", file);
  await backups.put("key", "in the backup");
  address = /^Saved (\S+)$/m.exec(await tool(0, "backup"))?.[1] ?? "no address";
  expect(await tool(0, "backup", "list")).toContain(address);
  expect(await tool(0, "status")).toContain("3 of 3 members are healthy.");
});

test("with a member down, status names it and defrag stops no other member", async () => {
  await lab.onHost("controller-1", "systemctl", "stop", "etcd");
  expect(await tool(1, "status")).toMatch(/^controller-1 .* stopped /m);
  expect(await tool(1, "defrag", "--yes")).toContain("controller-1 is not healthy");
  expect(lab.membersTakenDown()).toEqual([]);
  await lab.onHost("controller-1", "systemctl", "start", "etcd");
});

test("defrag restarts the leader last, and clears NOSPACE", async () => {
  await cluster.fillDatabase("same-key");
  const leader = await cluster.leader(HOSTS);
  await tool(0, "defrag", "--yes");
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  expect(lab.membersTakenDown().at(-1)).toBe(leader);
  await backups.put("key", "after the backup");
});

test("a survivor's data is preferred to the latest backup", async () => {
  lab.allowsOverlappingStops("a restore stops the survivor");
  await backups.put("key", "on the survivor");
  const served = await backups.revision(HOSTS);
  for (const host of ["controller-0", "controller-1"]) await cluster.loseVm(host, true);
  expect(await tool(1, "status")).toContain("has no quorum");
  expect(await tool(1, "restore", "latest", "--yes")).toContain("restore controller-2");
  await tool(0, "restore", "controller-2", "--yes");
  await expectRestored("on the survivor", served);
});

test("a restore that was killed is finished by the same command, and is not repeated", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  const served = await backups.revision(HOSTS);
  const running = lab.start("tool", "restore", address, "--yes");
  await running.shows((output) => /-restore-\w+ created/.test(output) || undefined);
  expect(lab.cutNow()).toBe(true);
  await running.ended;
  await lab.recover();
  await tool(0, "restore", address, "--yes");
  await expectRestored("in the backup", served);
  await backups.put("key", "after the restore");
  expect(await tool(0, "restore", address, "--yes")).toContain("has already been restored");
  expect(await backups.valueOf("key")).toBe("after the restore");
});

test("a snapshot file is restored, and then the latest backup", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  const served = await backups.revision(HOSTS);
  await tool(0, "restore", file, "--yes");
  await expectRestored("in the file", served);
  await backups.put("key", "in the latest backup");
  await tool(0, "backup");
  await backups.put("key", "after the latest backup");
  const servedAfterFile = await backups.revision(HOSTS);
  await tool(0, "restore", "latest", "--yes");
  await expectRestored("in the latest backup", servedAfterFile);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});
