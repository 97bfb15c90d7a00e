import { setTimeout as sleep } from "node:timers/promises";
import { definitionOf, deliveryTo } from "../../cli/alerts/policies";
import { ALERTS } from "../../core/alerts/queries";
import { firingMinutes, WATCHED } from "../alertRules";
import { Backups } from "../e2e/harness/backups";
import { CLIENTS_MAY_REACH, Cluster, controllers, zoneOf } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";
import { LabMonitoring } from "../e2e/harness/monitoring";
import { RECOMMENDED } from "../e2e/harness/recommended";

// promtool evaluates the policies' queries on what a real cluster has posted. After the first tests, the members report six
// times as often, and ten seconds count as a minute. Restarts then seem to take six times as long as they do.

const SPEED = 6;
const HOSTS = controllers(3);
const FASTER = `mkdir -p /etc/systemd/system/etcd-report.timer.d &&
printf '[Timer]\\nOnUnitActiveSec=${60 / SPEED}s\\nAccuracySec=10ms\\n' >/etc/systemd/system/etcd-report.timer.d/faster.conf &&
systemctl daemon-reload && systemctl restart etcd-report.timer`;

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

test("without the role, the reports are refused, which verify reports after 15 minutes", async () => {
  expect((await lab.run("verify")).output).toMatch(/Not checked: reports of .*403\s+Permission/s);
  const backdate = `s/"since": [0-9]*/"since": ${Math.floor(Date.now() / 1000) - 900}/`;
  await lab.onHost("controller-1", "sed", "-i", backdate, "/run/etcd-node/report-failure");
  expect((await lab.run("verify")).output).toMatch(
    /reports of controller-1 to Cloud Monitoring have been refused/,
  );
});

test("with the role, each member reports once a minute, and every check passes", async () => {
  const startMs = Date.now();
  await monitoring.letControllersReport();
  for (const { points } of await monitoring.untilReported(startMs, 2)) {
    const [later = 0, earlier = 0] = points.map(({ interval }) => Date.parse(interval.endTime) / 1000);
    expect(Math.abs(later - earlier - 60)).toBeLessThan(15);
  }
  const checks = (await monitoring.series(startMs)).filter(({ metric }) => metric.labels.check);
  expect(checks.map(({ points }) => points[0]?.value.int64Value)).toEqual(Array(27).fill("1"));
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

test("a rolling restart alerts nobody", async () => {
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

test("a full database alerts within 10 minutes, and then names its check", async () => {
  let fillMinutes = 0;
  const alerts = await alertsAfter(20, async () => {
    const startMs = Date.now();
    await cluster.fillDatabase("key-$i");
    fillMinutes = ((Date.now() - startMs) * SPEED) / 60_000;
  });
  expect(Number(alerts.down) - fillMinutes).toBeLessThanOrEqual(10);
  expect(Object.keys(alerts).sort()).toEqual(["database-nearly-full", "down", "member"]);
});

test("turning alerts off removes the timer, without a restart", async () => {
  await lab.mustUp({ quotaBackendBytes: "1GiB" });
  const before = await cluster.pids(HOSTS);
  await lab.mustUp({ alerts: "false" });
  const stoppedMs = Date.now() + 5000;
  await waitMinutes(3);
  expect([await monitoring.series(stoppedMs), await cluster.pids(HOSTS)]).toEqual([[], before]);
});
