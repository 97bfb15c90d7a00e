import { renameSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { savedDataCases } from "./cases/savedData.ts";

// Tests the status, backup, defrag and restore commands on one cluster.

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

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

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
});
afterAll(() => lab.down());

test("status and backup work on a healthy cluster", async () => {
  await backups.put("key", "in the backup");
  await tool(0, "backup", "--output", join(lab.dir, "snapshot.db"));
  const address = /^Saved (\S+)$/m.exec(await tool(0, "backup"))?.[1] ?? "no address";
  expect(await tool(0, "backup", "list")).toContain(address);
  const screen = await status(
    0,
    "The cluster accepts writes. 3 of 3 members are healthy.",
    /^Nothing that was checked needs attention/,
  );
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
  await untilWell(lab, "controller-1");
});

test("after a failed up, verify suggests a plain up", async () => {
  const movePeer = (host: string) =>
    lab.must("etcdctl", "member", "update", SEED_IDS[0] ?? "", `--peer-urls=https://${host}:2380`);
  await movePeer("controller-0");
  await lab.upRefused({ quotaBackendBytes: "4294967296" }).finally(() => movePeer("10.240.0.10"));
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

// The suite `newAccount` repeats these cases on etcd 3.4.
describe("without a quorum,", () => savedDataCases(lab, backups));

test("a survivor that has restarted without a quorum can be the source of a restore", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  await backups.put("key", "only on the survivor");
  await backups.revision(HOSTS);
  for (const host of ["controller-1", "controller-2"]) await lab.must("wipe", host);
  await lab.onHost("controller-0", "systemctl", "restart", "--no-block", "etcd");
  await lab.must("tool", "restore", "controller-0", "--yes");
  expect(await backups.valueOf("key")).toBe("only on the survivor");
});
