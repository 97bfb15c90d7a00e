import { readFileSync, writeFileSync } from "node:fs";
import { execa } from "execa";
import { Backups } from "../e2e/harness/backups.ts";
import { addressOf, Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { Advice } from "./harness/advice.ts";
import { damageBranchPages, editDatabase, overwriteAfter, skipEntries } from "./harness/damage.ts";

// Faults that a member's own health check does not show, or that look like something else. Each is repaired as advised.

const HOSTS = controllers(3);
const VICTIM = "controller-1";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
const advice = new Advice(lab);

/** Replaces the rules of a host's own firewall for incoming packets. The hosts have no nft, so this machine's is used. */
async function setFirewall(host: string, ...rules: string[]): Promise<void> {
  const chain = ["type filter hook input priority 0;", ...rules].join("\n");
  const input = `table inet own\ndelete table inet own\ntable inet own {\nchain input {\n${chain}\n}\n}\n`;
  await execa("nsenter", [`--net=${await lab.pathOn(host, "/proc/1/ns/net")}`, "nft", "-f", "-"], { input });
}

function writeKeys(prefix: string): Promise<string> {
  const loop = `for i in $(seq 50); do ${etcdctlFor()} put ${prefix}-$i ${"x".repeat(500)}; done`;
  return lab.onHost("controller-0", "bash", "-ec", loop);
}

async function expectRepaired(): Promise<void> {
  for (const host of HOSTS) await untilWell(lab, host);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}

/** Expects `verify` to fail with this finding about the victim first, and its fix to work. */
async function expectRepairedByVerify(id: string, words: string): Promise<void> {
  const { hasDrift, findings } = await advice.verify();
  expect([hasDrift, findings[0]]).toMatchObject([
    true,
    { id, where: VICTIM, found: expect.stringContaining(words) },
  ]);
  await advice.follow(findings[0]?.fix);
  await expectRepaired();
}

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
  await writeKeys("first");
  await lab.must("etcdctl", "put", "account", "balance=100");
});
afterEach(() => Promise.all(HOSTS.map((host) => setFirewall(host))));
afterAll(() => lab.down());

test("host firewalls that allow only SSH and established connections are one finding", async () => {
  for (const host of HOSTS)
    await setFirewall(
      host,
      "iif lo accept",
      "ct state established,related accept",
      "tcp dport 22 accept",
      "drop",
    );
  const problem = "No controller can connect to another member on ports 2379 and 2380.";
  const { isHealthy, notices } = await advice.status();
  expect([isHealthy, notices.filter(({ severity }) => severity !== "reminder")]).toMatchObject([
    false,
    [{ id: "path-blocked", problem }],
  ]);
  expect(await advice.verify()).toMatchObject({ hasDrift: true, findings: [{ found: problem }] });
});

test("while the followers cannot reach each other, the leader is not stopped, but firewall rules are applied", async () => {
  const leader = await cluster.leader(HOSTS);
  const [one = "", other = ""] = HOSTS.filter((host) => host !== leader);
  await setFirewall(one, `ip saddr ${addressOf(other)} tcp dport 2380 drop`);
  await setFirewall(other, `ip saddr ${addressOf(one)} tcp dport 2380 drop`);
  const problem = expect.stringContaining(`${one} cannot connect to ${other} on port 2380.`);
  expect((await advice.status()).notices[0]).toMatchObject({ id: "path-blocked", problem });
  expect(await advice.verify()).toMatchObject({ hasDrift: true, findings: [{ found: problem }] });

  await lab.onHost(leader, "touch", "/run/reboot-required");
  expect(await lab.run("reboot")).toMatchObject({ status: 1, output: problem });
  await lab.onHost(leader, "rm", "/run/reboot-required");
  expect(await lab.run("defrag", "--yes")).toMatchObject({ status: 1, output: problem });

  // etcd would take minutes to give up on its silent connections.
  await lab.onHost(one, "systemctl", "restart", "etcd");
  const sourceRange = "10.240.0.1/32";
  const output = await lab.upRefused({ "metricsSourceRanges[0]": sourceRange });
  for (const host of [one, other])
    expect(output).toMatch(new RegExp(`PEERS_DISCONNECTED: .*${addressOf(host)}:2380`));
  expect(lab.membersTakenDown()).not.toContain(leader);
  expect(await lab.api("GET", "global/firewalls/kubernetes-the-hard-way-metrics")).toMatchObject({
    sourceRanges: [sourceRange],
  });

  await Promise.all([one, other].map((host) => setFirewall(host)));
  await lab.mustUp();
  expect(lab.membersTakenDown()).toContain(leader);
  await expectRepaired();
});

test("a deleted firewall rule is put back by the same run that restarts the members", async () => {
  await lab.api("DELETE", "global/firewalls/kubernetes-the-hard-way-etcd");
  await advice.statusWith("path-blocked");
  await lab.unset("metricsSourceRanges");
  await lab.mustUp({}, "--refresh");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  await expectRepaired();
});

test("a member that has skipped writes is named, and rejoins", async () => {
  await editDatabase(lab, VICTIM, async (file) => {
    await writeKeys("skipped");
    const { stdout } = await lab.must("etcdctl", "@controller-0", "endpoint", "status", "-w", "json");
    skipEntries(file, JSON.parse(stdout)[0].Status.raftIndex);
  });
  await untilWell(lab, VICTIM);
  expect((await advice.status()).notices[0]).toMatchObject({ id: "data-differs", member: VICTIM });
  await expectRepairedByVerify("data-differs", "its revision stays behind");
});

test("a member with one changed value at the same revision is named, and rejoins", async () => {
  // etcd keeps running, because its own checks would find the change at a restart or after a compaction.
  const path = await lab.pathOn(VICTIM, "/var/lib/etcd/member/snap/db");
  const file = readFileSync(path);
  overwriteAfter(file, "balance=", Buffer.from("999"));
  writeFileSync(path, file, { flag: "r+" });
  await expectRepairedByVerify("data-differs", "its hash is different");
});

test("a member with a damaged page has unreadable data, and rejoins", async () => {
  await editDatabase(lab, VICTIM, damageBranchPages);
  await advice.statusWith("data-unreadable");
  await expectRepairedByVerify("data-unreadable", "cannot start on its own data");
});

test("a corrupt WAL is named by status, preview and up, and the member rejoins", async () => {
  // etcd would repair damage at the end of its WAL.
  await writeKeys("logged");
  const corrupt = `printf garbage | dd of=$(ls /var/lib/etcd/member/wal/*.wal | head -n1) bs=1 seek=600 conv=notrunc`;
  await lab.onHost(VICTIM, "bash", "-ec", `systemctl stop etcd; ${corrupt}; systemctl start --no-block etcd`);
  await advice.statusWith("data-unreadable");
  const problem = `etcd cannot start on its own data on ${VICTIM}`;
  expect((await lab.run("preview")).stdout).toContain(problem);
  expect(await lab.upRefused({}, "--replace", "**::member-1-install")).toContain(problem);
  const { findings } = await advice.verify();
  await advice.follow(findings.find(({ id }) => id === "data-unreadable")?.fix);
  await expectRepaired();
});

test("a hung member does not count towards the quorum", async () => {
  await lab.must("freeze", "controller-2");
  await lab.onHost(VICTIM, "systemctl", "stop", "etcd");
  expect((await lab.run("etcdctl", "@controller-0", "endpoint", "health")).status).not.toBe(0);
  await lab.must("thaw", "controller-2");
  await untilWell(lab, "controller-0");
  await lab.onHost(VICTIM, "systemctl", "start", "etcd");
  await expectRepaired();
});

test("a majority of unmounted disks is mounted again, not restored", async () => {
  for (const host of HOSTS.slice(1)) await lab.onHost(host, "systemctl", "stop", "mnt-disks-etcd.mount");
  const { members, notices } = await advice.status();
  expect(members.map(({ data }) => data)).toEqual(["readable", "unknown", "unknown"]);
  expect(notices[0]?.id).toBe("no-quorum");
  for (const { id, fix } of notices) if (id === "data-disk-unmounted") await advice.follow(fix);
  await expectRepaired();
});

test("with damaged pages on two members, status leads to a restore from the third", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  for (const host of HOSTS.slice(1)) await editDatabase(lab, host, damageBranchPages);
  const { members, nextCommand } = await advice.statusWith("majority-data-lost");
  expect(members.map(({ data }) => data)).toEqual(["readable", "unreadable", "unreadable"]);
  expect(nextCommand).toMatch(/ restore .*controller-0$/);
  const { output } = await lab.must("tool", "restore", "controller-0", "--yes");
  expect(output).not.toContain("needs no restore");
  expect(await backups.valueOf("account")).toBe("balance=100");
  await expectRepaired();
}, 1_200_000);

test("if the refused change would itself repair a follower's path, stopping that follower lets it go first", async () => {
  const ids = await cluster.memberIds();
  await lab.must("etcdctl", `@${await cluster.leader(HOSTS)}`, "move-leader", ids["controller-0"] ?? "");
  // These rules last until the VM stops.
  await setFirewall(
    VICTIM,
    ...["sport", "dport"].map((end) => `ip saddr ${addressOf("controller-2")} tcp ${end} 2380 drop`),
  );
  await lab.onHost(VICTIM, "systemctl", "restart", "etcd");
  expect(await lab.upRefused({ machineType: "e2-standard-4" })).toContain("PEERS_DISCONNECTED");
  await lab.onHost(VICTIM, "systemctl", "stop", "etcd");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual(["controller-0", "controller-2"]);
  await expectRepaired();
}, 1_200_000);
