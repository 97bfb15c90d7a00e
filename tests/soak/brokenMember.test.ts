import { join } from "node:path";
import type { Notice, StatusReport } from "../../cli/status/report.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";

// A change or a colleague breaks one member, and the manual's steps repair it. tests/python/test_rollback.py rolls back
// every kind of change against the fake cluster. The one here, and the downgrade in the suite `downgrade`, depend most
// on how real etcd behaves.

const HOSTS = controllers(3);
const VICTIM = "controller-1";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

async function status(): Promise<StatusReport> {
  return JSON.parse((await lab.run("tool", "status", "--format=json")).stdout);
}

/** Runs the first of the tool's commands that a text suggests, and returns its output. */
async function runSuggested(text = ""): Promise<string> {
  const [, words = ""] = /npx --no etcd-on-gce (.*)/.exec(text) ?? [];
  return (await lab.must("tool", ...words.split(" "))).stdout;
}

/** Runs a systemctl command on the member's etcd, and returns the crashes that `status` reports once it is healthy. */
async function crashesAfter(...words: string[]): Promise<Notice[]> {
  await lab.onHost(VICTIM, "systemctl", ...words, "etcd");
  await untilWell(lab, VICTIM);
  return (await status()).notices.filter(({ id }) => id === "member-crashed");
}

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: "3.6.18" });
});
afterAll(() => lab.down());

test("verify reports deleted routing rules, and its fix puts them back", async () => {
  await lab.onHost(VICTIM, "sh", "-c", "ip rule del pref 91 && ip rule del pref 90");
  const { output } = await lab.run("verify");
  expect(output).toMatch(/^hardening +ok +DRIFT +ok$/m);
  await runSuggested(output);
  await cluster.expectAsDeclared();
});

test("a step of a CA rotation that keeps the member from starting is rolled back", async () => {
  const before = lab.settings();
  await breakStart(lab, VICTIM, "grep -c BEGIN /etc/etcd/ca.pem | grep -q 2");
  expect(await lab.upRefused({ "caTrusted[0]": "1", "caTrusted[1]": "2" })).toContain("SELF_UNHEALTHY");
  lab.putSettings(before);
  await lab.mustUp();
  await repairStart(lab, VICTIM);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}, 1_200_000);

test("those restarts and failed starts are not crashes, but a kill is", async () => {
  const crashes = await crashesAfter("kill", "--signal=KILL");
  expect(crashes).toMatchObject([{ member: VICTIM, problem: expect.stringContaining("crashed once") }]);
  expect(await runSuggested(crashes[0]?.command)).toContain("status=9/KILL");
});

test.each(["restart", "reset-failed"])("another crash is a warning until `systemctl %s`", async (verb) => {
  expect(await crashesAfter("kill", "--signal=KILL")).toMatchObject([{ severity: "warning" }]);
  expect(await crashesAfter(verb)).toMatchObject([{ severity: "reminder" }]);
});

test("a member that is forced into a cluster of its own is reported, and a restore reunites the cluster", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  // If the other members could reach it, it would tell them that they were removed, and they would exit.
  await lab.must("partition", VICTIM, "peer");
  const env = "/etc/etcd/etcd.env";
  await lab.onHost(VICTIM, "sh", "-c", `echo ETCD_FORCE_NEW_CLUSTER=true >>${env} && systemctl restart etcd`);
  for (const host of HOSTS) await untilWell(lab, host);
  expect((await status()).notices[0]).toMatchObject({ id: "cluster-split" });

  const file = join(lab.dir, "kept.db");
  await lab.must("etcdctl", `@${VICTIM}`, "put", "key", "in one part");
  await lab.must("tool", "backup", "--on", VICTIM, "--output", file);
  await lab.onHost(VICTIM, "sed", "-i", "/FORCE_NEW_CLUSTER/d", env);
  await lab.must("heal", VICTIM);
  await lab.must("tool", "restore", file, "--yes");
  expect(await backups.valueOf("key")).toBe("in one part");
  expect(await status()).toMatchObject({ isHealthy: true });
}, 1_200_000);
