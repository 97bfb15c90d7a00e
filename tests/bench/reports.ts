import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { LabMonitoring } from "../e2e/harness/monitoring.ts";
import { Workload } from "../e2e/harness/workload.ts";
import { p99 } from "./lab.ts";
import { ETCD_VERSION, SETTINGS } from "./settings.ts";

const HOSTS = controllers(3);
const MINUTE_MS = 60_000;
const ROUNDS = 3;
/** Runs the unit's command in the foreground, and prints the seconds of CPU that it and its children have used. */
const CPU_TIME = `TIMEFORMAT='%U %S'; { time eval "$(sed -n 's/^ExecStart=//p' /etc/systemd/system/etcd-report.service)"; } 2>&1`;

/** What the reports to Cloud Monitoring cost a controller and its clients. */
export async function benchReports(): Promise<string> {
  const lab = new Lab(undefined, process.env.ETCD_LAB_DIR);
  const monitoring = new LabMonitoring(lab);
  await lab.must("build", "etcd", ETCD_VERSION);
  await monitoring.letControllersReport();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, ...SETTINGS.backups, alerts: "true" });
  const setTimer = (host: string, verb: string) => lab.onHost(host, "systemctl", verb, "etcd-report.timer");
  for (const host of HOSTS) await setTimer(host, "stop");
  const leader = await new Cluster(lab).leader(HOSTS);
  await sleep(6000);
  const [user = 0, system = 0] = (await lab.onHost(leader, "bash", "-c", CPU_TIME)).split(" ").map(Number);

  const clients = await Workload.start(lab, { rate: 200 });
  // The minutes with and without reports alternate, so that a change in the machine's load affects both.
  const minutes = { start: [] as number[], stop: [] as number[] };
  for (let round = 0; round < ROUNDS; round++)
    for (const verb of ["stop", "start"] as const) {
      for (const host of HOSTS) await setTimer(host, "stop");
      minutes[verb].push(Date.now());
      for (const host of HOSTS) {
        await setTimer(host, verb);
        await sleep((MINUTE_MS - 3000) / HOSTS.length);
      }
    }
  await clients.stop();
  const [during = 0, without = 0] = [minutes.start, minutes.stop].map((starts) =>
    p99(starts.flatMap((start) => clients.writeTimesMs(start, start + MINUTE_MS - 3000))),
  );
  const times = `${during.toFixed(1)} ms, without them: ${without.toFixed(1)} ms, ratio ${(during / without).toFixed(2)}`;
  return `CPU time of one report: ${(user + system).toFixed(2)} s\np99 of writes with reports: ${times}`;
}
