import { readFileSync } from "node:fs";
import { join } from "node:path";
import { manualBlock } from "../../manual/blocks.ts";
import { Cluster, controllers } from "../harness/cluster.ts";
import type { Lab } from "../harness/lab.ts";
import { Prometheus } from "../harness/prometheus.ts";

const HOSTS = controllers(3);

/** The settings that let Prometheus scrape the members. */
export const PROMETHEUS_MAY_REACH = { "metricsSourceRanges[0]": "10.240.0.1/32" };

/**
 * Alerts that would only measure how busy this machine is: the latency alerts, and the two that fire after one and
 * three seconds here. The lab's watcher checks that no two members are down at once.
 */
const DEPENDS_ON_SPEED = /Slow$|Durations$|^etcd(NoLeader|InsufficientMembers)$/;

/** Tests docs/operate/monitoring.md with a real Prometheus, and with etcd's own alerts and dashboard. */
export function testMonitoring(lab: Lab): void {
  const cluster = new Cluster(lab);
  let prometheus: Prometheus;

  const etcd = (verb: "start" | "stop", ...hosts: string[]) =>
    Promise.all(hosts.map((host) => lab.onHost(host, "systemctl", verb, "etcd")));

  beforeAll(async () => {
    prometheus = await Prometheus.start(lab);
  });
  afterAll(() => prometheus?.stop());

  test("a rolling restart fires no alert", async () => {
    const before = await cluster.pids(HOSTS);
    await lab.mustUp({ quotaBackendBytes: "67108864" });
    expect((await cluster.pids(HOSTS)).filter((pid) => before.includes(pid))).toEqual([]);
    expect((await prometheus.firing("ever")).filter((name) => !DEPENDS_ON_SPEED.test(name))).toEqual([]);
  });

  test("each panel of the dashboard has data", async () => {
    const panels = prometheus.panels();
    expect(panels.length).toBeGreaterThan(15);
    expect(await prometheus.withoutData(panels)).toEqual([]);
  });

  test("a stopped member and a full database fire alerts, which resolve after the repair", async () => {
    const shrink = manualBlock("compact-by-hand") + manualBlock("defragment-by-hand");
    await etcd("stop", "controller-2");
    await cluster.fillDatabase("same-key");
    await prometheus.fires("etcdMembersDown", "etcdDatabaseQuotaLowSpace");
    await etcd("start", "controller-2");
    await lab.onHost("controller-1", "bash", "-c", `set -e\n${shrink}`);
    await prometheus.resolves("etcdMembersDown", "etcdDatabaseQuotaLowSpace");
  });

  test("quorum loss fires alerts, which resolve when quorum is back", async () => {
    await etcd("stop", "controller-1", "controller-2");
    await prometheus.fires("etcdInsufficientMembers", "etcdNoLeader");
    await etcd("start", "controller-1", "controller-2");
    await prometheus.resolves("etcdInsufficientMembers", "etcdNoLeader");
  });

  test("each alert has a row in incidents.md", async () => {
    const guide = readFileSync(join(import.meta.dirname, "../../../docs/operate/incidents.md"), "utf8");
    const alerts = prometheus.alerts();
    expect(alerts.length).toBeGreaterThan(10);
    expect(alerts.filter((name) => !guide.includes(`\`${name}\``))).toEqual([]);
  });
}
