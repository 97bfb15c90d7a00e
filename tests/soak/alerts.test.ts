import { setTimeout as sleep } from "node:timers/promises";
import { definitionOf, deliveryTo } from "../../cli/alerts/policies.ts";
import type { StatusReport } from "../../cli/status/report.ts";
import type { VerifyReport } from "../../cli/verify/report.ts";
import { ALERTS } from "../../core/alerts/queries.ts";
import { firingMinutes, WATCHED } from "../alertRules.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, zoneOf } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { LabMonitoring } from "../e2e/harness/monitoring.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

// promtool evaluates the policies' queries on what a real cluster has posted. After the first tests, the members report six
// times as often, and ten seconds count as a minute. Restarts then seem to take six times as long as they do.

const SPEED = 6;
const DISK = "/mnt/disks/etcd";
const HOSTS = controllers(3);
const FASTER = `mkdir -p /etc/systemd/system/etcd-report.timer.d &&
printf '[Timer]\\nOnUnitActiveSec=${60 / SPEED}s\\nAccuracySec=10ms\\n' >/etc/systemd/system/etcd-report.timer.d/faster.conf &&
systemctl daemon-reload && systemctl restart etcd-report.timer`;
/** Kills etcd six seconds after each start. It spares a start in progress, because a good start after a failed one ends a loop. */
const CRASH_LOOP = `systemd-run --unit=crash-loop --property=RuntimeMaxSec=600 sh -c 'while true; do
  systemctl kill --signal=KILL etcd; sleep 2; until systemctl is-active --quiet etcd; do sleep 0.5; done; sleep 6
done'`;

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
const monitoring = new LabMonitoring(lab);
const waitMinutes = (minutes: number) => sleep((minutes * 60_000) / SPEED);

beforeAll(async () => {
  await backups.boot();
  const settings = {
    etcdVersion: RECOMMENDED,
    backupBucket: backups.bucket,
    quotaBackendBytes: "64MiB",
    alerts: "true",
  };
  await lab.mustUp({ ...CLIENTS_MAY_REACH, ...settings });
});
afterAll(() => lab.down());

/** Starts from a healthy cluster, and returns how many minutes after the fault each alert first fired. */
async function alertsAfter(minutes: number, fault: () => Promise<unknown>): Promise<Record<string, number>> {
  const startMs = Date.now();
  await waitMinutes(3);
  const faultMinute = ((Date.now() - startMs) * SPEED) / 60_000;
  await fault();
  await waitMinutes(minutes);
  const firing = firingMinutes(await monitoring.series(startMs), {
    startMs,
    endMs: Date.now(),
    speed: SPEED,
  });
  const delays = Object.fromEntries(
    Object.entries(firing).map(([alert, [first = 0]]) => [alert, first - faultMinute]),
  );
  console.log(expect.getState().currentTestName, delays);
  return delays;
}

async function untilHealthy(): Promise<void> {
  for (let tries = 0; (await lab.run("tool", "status")).status !== 0; tries++) expect(tries).toBeLessThan(30);
}

async function status(): Promise<StatusReport> {
  return JSON.parse((await lab.run("tool", "status", "--format", "json")).stdout);
}

/** Makes a controller need a reboot, waits until its reports have noticed that, and moves that time 30 days back. */
async function neglectReboot(host: string): Promise<void> {
  const script = `touch /run/reboot-required && until [ -s $0 ]; do sleep 1; done &&
    python3 -c "print($(cat $0) - 30 * 86400)" >$0.old && mv $0.old $0`;
  await lab.onHost(host, "sh", "-c", script, "/run/etcd-node/reboot-due-since");
}

/** The values that a member has reported for the check `serving`. */
async function servingSince(sinceMs: number, host: string): Promise<Set<unknown>> {
  const series = (await monitoring.series(sinceMs)).find(
    ({ metric, resource }) => metric.labels.check === "serving" && resource.labels.node_id === host,
  );
  return new Set(series?.points.map(({ value }) => value.int64Value));
}

test("without the role, status explains the email before it comes, and verify fails after 15 minutes", async () => {
  const backdate = async (minutes: number) => {
    const since = `s/"since": [0-9]*/"since": ${Math.floor(Date.now() / 1000) - 60 * minutes}/`;
    await lab.onHost("controller-1", "sed", "-i", since, "/run/etcd-node/report-failure");
    const arrival = `import time; print([time.monotonic() - ${60 * minutes}])`;
    await lab.onHost("controller-1", "sh", "-c", 'python3 -c "$0" >/run/etcd-node/report-arrivals', arrival);
    const { findings } = JSON.parse(
      (await lab.run("tool", "verify", "--format", "json")).stdout,
    ) as VerifyReport;
    return findings.find(({ id, where }) => id === "reports-stopped" && where === "controller-1");
  };
  expect(await backdate(4)).toMatchObject({ isReminder: true, found: expect.stringContaining("403") });
  expect((await lab.must("tool", "status")).output).toMatch(/why\s+an\s+email.*metricWriter/s);
  expect(await backdate(15)).toMatchObject({ isReminder: false });
});

test("with the role, each member reports once a minute, and every check passes", async () => {
  const startMs = Date.now();
  await monitoring.letControllersReport();
  for (const { points } of await monitoring.untilReported(startMs, 2)) {
    const [later = 0, earlier = 0] = points.map(({ interval }) => Date.parse(interval.endTime) / 1000);
    expect(Math.abs(later - earlier - 60)).toBeLessThan(15);
  }
  const checks = (await monitoring.series(startMs)).filter(({ metric }) => metric.labels.check);
  expect(checks.map(({ points }) => points[0]?.value.int64Value)).toEqual(Array(30).fill("1"));
});

test("verify fails until the policies exist", async () => {
  expect(await lab.run("verify")).toMatchObject({
    status: 1,
    output: expect.stringContaining("so nobody gets this alert"),
  });
  const email = { type: "email", displayName: "etcd", labels: { email_address: "oncall@example.com" } };
  const { name } = await monitoring.call("POST", "notificationChannels", email);
  for (const alert of ALERTS)
    await monitoring.call("POST", "alertPolicies", {
      ...definitionOf(alert, WATCHED),
      ...deliveryTo([name]),
    });
  expect((await lab.must("verify")).output).toMatch(/^reports +ok +ok +ok.*^alert policies +ok +ok +ok/ms);
});

test("while Cloud Monitoring is down, a repair, a restore and verify succeed", async () => {
  await monitoring.setOutage(503);
  await cluster.loseVm("controller-1");
  await lab.mustUp({}, "--refresh");
  lab.allowsOverlappingStops("a restore stops every member");
  await lab.must("tool", "restore", await backups.save("controller-0"), "--yes");
  await backups.retryFailed(HOSTS);
  expect((await lab.must("verify")).output).toMatch(/Not checked: alert policies.*unavailable/s);
  await monitoring.setOutage();
  await monitoring.untilReported(Date.now());
  for (const host of HOSTS) await lab.onHost(host, "sh", "-c", FASTER);
}, 900_000);

test("status explains an overdue reboot, which fails neither it nor verify, and which `reboot` ends", async () => {
  await neglectReboot("controller-1");
  expect((await lab.must("tool", "status")).output).toMatch(
    /needed a reboot for 30 days.*etcd\s+needs\s+attention/s,
  );
  expect((await lab.must("verify")).output).toMatch(/^reboot +ok +due +ok$/m);
  await lab.must("tool", "reboot");
  await lab.onHost("controller-1", "test", "!", "-e", "/run/etcd-node/reboot-due-since");
});

test("neither a rolling restart nor a new kernel alerts anyone", async () => {
  await lab.onHost("controller-0", "touch", "/run/reboot-required");
  const before = await cluster.pids(HOSTS);
  expect(await alertsAfter(5, () => lab.mustUp({ etcdFlags: "log-level=warn" }))).toEqual({});
  expect((await cluster.pids(HOSTS)).filter((pid) => before.includes(pid))).toEqual([]);
});

test("a dead member alerts within 20 minutes, and reports again once its VM has started", async () => {
  const vm = `zones/${zoneOf("controller-2")}/instances/controller-2`;
  const { member, ...others } = await alertsAfter(20, () => lab.api("POST", `${vm}/stop`));
  expect([Number(member) <= 20, others]).toEqual([true, {}]);
  await lab.api("POST", `${vm}/start`);
  await monitoring.untilReported(Date.now());
  await untilHealthy();
});

test("a lost quorum alerts within 10 minutes", async () => {
  const onTwo = (verb: string) =>
    Promise.all(HOSTS.slice(1).map((host) => lab.onHost(host, "systemctl", verb, "etcd")));
  lab.allowsOverlappingStops("the test takes the quorum away");
  expect((await alertsAfter(10, () => onTwo("stop"))).down).toBeLessThanOrEqual(10);
  await onTwo("start");
  await untilHealthy();
});

test("with a frozen data disk, the member reports that it is down, and status says how to thaw it", async () => {
  const host = "controller-1";
  await lab.onHost(host, "fsfreeze", "--freeze", DISK);
  try {
    const startMs = Date.now();
    const { notices, nextCommand } = await status();
    console.log(`status took ${Date.now() - startMs} ms`);
    expect(notices.filter(({ severity }) => severity !== "reminder")).toMatchObject([
      { id: "data-disk-stalled", member: host },
    ]);
    expect((await lab.run("verify")).output).toMatch(/does not answer writes.*^1 difference/ms);
    const frozenMs = Date.now();
    await monitoring.untilReported(frozenMs, 3);
    expect(await servingSince(frozenMs, host)).toEqual(new Set(["0"]));
    const processes = await lab.onHost(host, "sh", "-c", "cat /proc/[0-9]*/stat 2>/dev/null || true");
    expect(processes.match(/\(python3[\d.]*\) D /g)).toHaveLength(1);
    const words = nextCommand?.match(/ sudo (.*)$/)?.[1]?.split(" ") ?? [];
    await lab.must("tool", "ssh", host, "sudo", ...words);
    await untilHealthy();
  } finally {
    // A file system that stays frozen would keep the lab from shutting down.
    await lab.onHost(host, "sh", "-c", `fsfreeze --unfreeze ${DISK} || true`);
  }
});

test("a crash loop of all members alerts within 15 minutes, although they serve between the crashes", async () => {
  lab.allowsOverlappingStops("the test kills every member");
  const onAll = (script: string) => Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-c", script)));
  try {
    const alerts = await alertsAfter(15, () => onAll(CRASH_LOOP));
    expect(alerts.down).toBeLessThanOrEqual(15);
    for (const host of HOSTS) expect(await servingSince(Date.now() - 60_000, host)).toEqual(new Set(["0"]));
    expect((await status()).notices.map(({ id }) => id)).toContain("member-crash-loop");
  } finally {
    await onAll("systemctl stop crash-loop");
    await untilHealthy();
    await onAll("systemctl reset-failed etcd");
  }
});

test("a full database alerts within 10 minutes, and then it and an overdue reboot name their checks", async () => {
  let fillMinutes = 0;
  const alerts = await alertsAfter(20, async () => {
    const startMs = Date.now();
    await neglectReboot("controller-0");
    await cluster.fillDatabase("key-$i");
    fillMinutes = ((Date.now() - startMs) * SPEED) / 60_000;
  });
  expect(Number(alerts.down) - fillMinutes).toBeLessThanOrEqual(10);
  expect(Object.keys(alerts).sort()).toEqual(["database-nearly-full", "down", "member", "reboot-due"]);
});

test("turning alerts off removes the timer, without a restart", async () => {
  await lab.mustUp({ quotaBackendBytes: "1GiB" });
  const before = await cluster.pids(HOSTS);
  await lab.mustUp({ alerts: "false" });
  const stoppedMs = Date.now() + 5000;
  await waitMinutes(3);
  expect([await monitoring.series(stoppedMs), await cluster.pids(HOSTS)]).toEqual([[], before]);
});
