import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Backups } from "../e2e/harness/backups.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RESTORE_DB, restoreCopies } from "../e2e/harness/restorePage.ts";
import { Workload } from "../e2e/harness/workload.ts";
import { type Ssh, withPlainSsh } from "./byHand.ts";
import { compared, p99, seconds, timed } from "./lab.ts";
import { compareOutages } from "./restoreOutage.ts";
import { ETCD_VERSION, SETTINGS } from "./settings.ts";

const HOSTS = controllers(3);
/** The shortest time for which writes are measured. One backup of a small database is too short for a percentile. */
const WINDOW_MS = 20_000;
/** A single long request would back off between its attempts, and notice late that etcd has started. */
const FIRST_READ = `until sudo ${etcdctlFor()} get before --dial-timeout=1s --command-timeout=1s; do
  ((SECONDS < 300))
  sleep 0.1
done`;

const lab = new Lab(undefined, process.env.ETCD_LAB_DIR);
const cluster = new Cluster(lab);
const backups = new Backups(lab);

async function createCluster(): Promise<void> {
  await lab.must("build", "etcd", ETCD_VERSION);
  backups.makeBucket("objectCreator", "objectViewer");
  await lab.mustUp({ ...CLIENTS_MAY_REACH, ...SETTINGS.backups, backupBucket: backups.bucket });
}

/** Only the large backup of {@link benchRestore}, whose ratio varies enough to need several runs. */
export async function benchBackup(): Promise<string> {
  await createCluster();
  await cluster.writeMegabytes(1000);
  return costOfBackups();
}

/** Only the last part of {@link benchRestore}. */
export async function benchOutage(): Promise<string> {
  await createCluster();
  await cluster.writeMegabytes(1000);
  return compareOutages(lab, backups);
}

/** What a backup costs clients, and how long they wait for a restore. Each round is printed when it ends. */
export async function benchRestore(): Promise<string> {
  await createCluster();
  await backups.put("before", "the backup");
  for (const megabytes of [1, 1000]) {
    await cluster.writeMegabytes(megabytes);
    console.log([`${megabytes} MB`, await costOfBackups(), await timeToRestore()].join("\n"));
  }
  return compareOutages(lab, backups);
}

async function costOfBackups(): Promise<string> {
  const leader = await cluster.leader(HOSTS);
  // No other backup may run meanwhile. The timers follow the real clock, and the previous round's restore has started one.
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd-backup*.timer");
  for (const host of HOSTS) await backups.untilIdle(host);
  const clients = await Workload.start(lab, { rate: 200 });
  await sleep(WINDOW_MS);
  const from = Date.now();
  const spans: [from: number, to: number][] = [];
  while (Date.now() - from < WINDOW_MS) {
    await sleep(1000);
    const start = Date.now();
    await backups.saveAtOnce(leader);
    spans.push([start, Date.now()]);
  }
  await clients.stop();
  const before = p99(clients.writeTimesMs(0, from));
  const during = p99(spans.flatMap((span) => clients.writeTimesMs(...span)));
  const longest = Math.max(...spans.map(([start, end]) => end - start));
  const times = `${during.toFixed(1)} ms, before it: ${before.toFixed(1)} ms, ratio ${(during / before).toFixed(2)}`;
  const steps = await costOfSteps(leader, clients, spans.at(-1) ?? [0, 0]);
  return `a backup on the leader: ${seconds(longest)}; p99 of writes during it: ${times}\n  ${steps}`;
}

/** Splits one backup into its steps, by the lines that it logs between them. */
async function costOfSteps(host: string, clients: Workload, [from, to]: [number, number]): Promise<string> {
  const journal = await lab.onHost(host, "journalctl", "-u", "etcd-backup", "-r", "-o", "short-unix");
  const timeOf = (line: string) => 1000 * Number(new RegExp(`^(\\S+) .*${line}`, "m").exec(journal)?.[1]);
  const [tested, uploaded] = [timeOf("restoring the snapshot"), timeOf("uploading the snapshot")];
  const step = (name: string, start: number, end: number) =>
    `${name}: ${seconds(end - start)}, p99 ${p99(clients.writeTimesMs(start, end)).toFixed(1)} ms`;
  return [
    step("snapshot", from, tested),
    step("test restore", tested, uploaded),
    step("upload", uploaded, to),
  ].join("; ");
}

async function timeToRestore(): Promise<string> {
  const restoreFrom = await backups.save("controller-0");
  // With the previous round's restoreFrom still set, the next `up` would restore that backup.
  await lab.unset("restoreFrom");
  const byHand = await fromEmptyVmsToRead(async (ssh) => {
    await Promise.all(HOSTS.map((host) => ssh(host, downloadScript(restoreFrom))));
    await restoreCopies(ssh, HOSTS, "3.5");
  });
  const declared = await fromEmptyVmsToRead(() => lab.mustUp({ restoreFrom }));
  return compared("onto new VMs, until a read is served", declared, "by hand, without the typing", byHand);
}

/** Does what `sudo gcloud storage cp` would do on a controller. The lab's hosts have no gcloud. */
function downloadScript(address: string): string {
  const token = "http://metadata.google.internal/computeMetadata/v1/instance/service-accounts/default/token";
  const object = `https://storage.googleapis.com/storage/v1/b/${backups.bucket}/o/${basename(address)}?alt=media`;
  return `sudo curl -fsS -H 'Metadata-Flavor: Google' ${token} |
    sed -E 's/.*"access_token": ?"([^"]+)".*/Authorization: Bearer \\1/' |
    sudo curl -fsS -H @- -o ${RESTORE_DB} '${object}'`;
}

/** Both sides need the program to recreate the VMs, so the time begins once they exist. */
async function fromEmptyVmsToRead(restore: (ssh: Ssh) => Promise<unknown>): Promise<number> {
  for (const host of HOSTS) await cluster.loseVm(host, true);
  // This creates the VMs, and then fails because there is no cluster to join.
  await lab.upRefused({}, "--refresh");
  return withPlainSsh(lab, HOSTS, (ssh) =>
    timed(async () => {
      await restore(ssh);
      if (!(await ssh("controller-0", FIRST_READ)).includes("the backup"))
        throw new Error("the backup's data is not back");
    }),
  );
}
