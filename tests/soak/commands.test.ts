import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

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

/** Checks what every screen of `status` promises: its first line, its width, and its last line. */
async function status(exitCode: number, firstLine: string, lastLine: RegExp): Promise<string> {
  const screen = (await tool(exitCode, "status")).replace(/^(Stack lab, |Asking the controllers).*\n/gm, "");
  const lines = screen.trimEnd().split("\n");
  expect([lines[0], lines.at(-1)]).toEqual([firstLine, expect.stringMatching(lastLine)]);
  expect(lines.filter((line) => line.length > 100)).toEqual([]);
  return screen;
}

async function expectRestored(value: string, servedBefore: number): Promise<void> {
  expect(await backups.valueOf("key")).toBe(value);
  expect(await backups.revision(HOSTS)).toBeGreaterThan(servedBefore);
  expect(readFileSync(join(lab.dir, `${backups.bucket}.roles`), "utf8")).not.toContain("objectViewer");
}

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED, quotaBackendBytes: "67108864" });
});
afterAll(() => lab.down());

test("status and backup work on a healthy cluster", async () => {
  await backups.put("key", "in the file");
  await tool(0, "backup", "--output", file);
  await backups.put("key", "in the backup");
  address = /^Saved (\S+)$/m.exec(await tool(0, "backup"))?.[1] ?? "no address";
  expect(await tool(0, "backup", "list")).toContain(address);
  const screen = await status(0, "The cluster accepts writes. 3 of 3 members are healthy.", /^Nothing needs/);
  expect(screen.match(/^controller-\d +[\da-f]{12,} +healthy +\w+ +\d+ .* ~?[\d.]+ ms$/gm)).toHaveLength(3);
  expect(screen).toMatch(/^Stop lock: +free\nNewest backup: .*, in gs:\/\/etcd-backups$/m);
  expect(await tool(0, "status", "--wide")).toContain("us-west1-a");
});

test("status and verify notice that the bucket has been emptied", async () => {
  const names = backups.objects();
  for (const name of names) renameSync(backups.fileOf(name), join(lab.dir, name));
  try {
    expect(await tool(0, "status")).toContain("There is no backup of this cluster");
    expect(await tool(1, "verify")).toMatch(/^backups +DRIFT +DRIFT +DRIFT$/m);
  } finally {
    for (const name of names) renameSync(join(lab.dir, name), backups.fileOf(name));
  }
});

test("with a member down, status names it and defrag stops no other member", async () => {
  await lab.onHost("controller-1", "systemctl", "stop", "etcd");
  const screen = await status(
    1,
    "The cluster accepts writes. 2 of 3 members are healthy.",
    /^Next: .* systemctl start /,
  );
  expect(screen).toMatch(/^controller-1 +[\da-f]{12,} +stopped /m);
  expect(await tool(1, "defrag", "--yes")).toContain("controller-1 is not healthy");
  expect(lab.membersTakenDown()).toEqual([]);
  await lab.onHost("controller-1", "systemctl", "start", "etcd");
});

test("defrag restarts the leader last, and clears NOSPACE", async () => {
  await cluster.fillDatabase("same-key");
  await status(1, "The cluster does NOT accept writes: its database is full.", /^Next: .* defrag /);
  const leader = await cluster.leader(HOSTS);
  await tool(0, "defrag", "--yes");
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  expect(lab.membersTakenDown().at(-1)).toBe(leader);
  await backups.put("key", "after the backup");
});

test("after a failed up, verify suggests a plain up", async () => {
  const movePeer = (host: string) =>
    lab.must("etcdctl", "member", "update", SEED_IDS[0] ?? "", `--peer-urls=https://${host}:2380`);
  await movePeer("controller-0");
  await lab.upRefused({ quotaBackendBytes: "134217728" }).finally(() => movePeer("10.240.0.10"));
  const report = await tool(1, "verify");
  expect(report).toMatch(/^brought up +DRIFT/m);
  expect(report).toMatch(/fix: +First find out .* run `pulumi up` from that run's commit/);
  expect(report).not.toContain("--replace");
});

test("two defrag runs wait for each other, and for the up that finishes that change", async () => {
  await Promise.all([lab.mustUp(), tool(0, "defrag", "--yes"), tool(0, "defrag", "--yes")]);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}, 1_200_000);

test("a survivor's data is preferred to the latest backup", async () => {
  lab.allowsOverlappingStops("a restore stops the survivor");
  await backups.put("key", "on the survivor");
  const served = await backups.revision(HOSTS);
  for (const host of ["controller-0", "controller-1"]) await cluster.loseVm(host, true);
  const screen = await status(
    1,
    "The cluster does NOT accept writes: it has no quorum.",
    /^Next: .* restore controller-2$/,
  );
  expect(screen.match(/^controller-[01] +[\da-f]{12,} +disk gone /gm)).toHaveLength(2);
  expect(await tool(1, "restore", "latest", "--yes")).toContain("restore controller-2");
  await tool(0, "restore", "controller-2", "--yes");
  await expectRestored("on the survivor", served);
});

test("a restore that was killed is finished by the same command, and is not repeated", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  const served = await backups.revision(HOSTS);
  const running = lab.start("tool", "restore", address, "--yes", "--verbose");
  await running.shows((output) => /-restore-\w+ created/.test(output) || undefined);
  expect(lab.cutNow()).toBe(true);
  await running.ended;
  await lab.unlock();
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
