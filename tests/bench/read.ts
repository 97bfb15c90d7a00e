import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { backupName } from "../../core/etcd/backup.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { Workload } from "../e2e/harness/workload.ts";
import { p99, seconds } from "./lab.ts";
import { ETCD_VERSION, SETTINGS } from "./settings.ts";

const HOSTS = controllers(3);
const BASELINE_MS = 20_000;
/** The first writes after the fill are slow, and would improve the ratio if they were part of the baseline. */
const SETTLE_MS = 5_000;
/** etcd grows its database file this far ahead of the data. */
const PREALLOCATED_BYTES = 16 * 2 ** 20;
const SNAPSHOT = "/var/tmp/snapshot.db";
/** A transaction that adds 128 keys of 7 kB. etcd keeps an index of all keys in memory, so few large values would flatter it. */
const ADD_KEYS = `{ echo; head -c 672000 /dev/urandom | base64 -w 7000 | awk -v t="$(date +%s%N)" '{ print "put /bench/" t "-" NR, $0 }'; echo; echo; } |
  ${etcdctlFor()} txn --command-timeout=60s >/dev/null`;

const lab = new Lab(undefined, process.env.ETCD_LAB_DIR);
const backups = new Backups(lab);

/** What `etcdctl --backup` costs a controller and its clients. Each size is printed when it has been measured. */
export async function benchRead(sizesMb: readonly number[] = [100, 1000]): Promise<string> {
  await lab.must("build", "etcd", ETCD_VERSION);
  backups.makeBucket("objectCreator");
  await lab.mustUp({ ...CLIENTS_MAY_REACH, ...SETTINGS.backups });
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd-backup*.timer");
  for (const host of HOSTS) await backups.untilIdle(host);
  await backups.put("marker", "in the backup");
  for (const megabytes of sizesMb) {
    const leader = await new Cluster(lab).leader(HOSTS);
    await fillTo(leader, megabytes * 1e6);
    const follower = HOSTS.find((host) => host !== leader) ?? leader;
    console.log(`${megabytes} MB: ${await costOfRead(await uploadSnapshot(leader), follower)}`);
  }
  return "The target for each ratio is 2.";
}

/** Works in parts, because one command on a host has a time limit. */
async function fillTo(host: string, bytes: number): Promise<void> {
  const isFull = `(($(stat -c %s /var/lib/etcd/member/snap/db) >= ${bytes + PREALLOCATED_BYTES}))`;
  const part = `set -e -o pipefail; until ${isFull}; do ((SECONDS < 60)) || exit 0; ${ADD_KEYS}; done; echo full`;
  while ((await lab.onHost(host, "bash", "-c", part)) !== "full");
}

/** A regular backup has the same content, but its throttle would make the benchmark five minutes longer. */
async function uploadSnapshot(host: string): Promise<string> {
  await lab.onHost(host, "sh", "-c", `${etcdctlFor()} snapshot save ${SNAPSHOT}`);
  const address = `gs://${backups.bucket}/${backupName(new Date(), host, ETCD_VERSION)}`;
  await mustType(lab.dir, [`gcloud storage cp ${await lab.pathOn(host, SNAPSHOT)} ${address}`]);
  // Writes that are still in the page cache would slow down the baseline, and improve the ratio.
  await lab.onHost(host, "sh", "-c", `rm ${SNAPSHOT} && sync`);
  return address;
}

async function costOfRead(address: string, host: string): Promise<string> {
  const processes = await lab.pathOn(host, "/proc");
  const clients = await Workload.start(lab, { rate: 200 });
  await sleep(SETTLE_MS + BASELINE_MS);
  const began = Date.now();
  const peakMib = { RssAnon: 0, RssFile: 0 };
  const sampler = setInterval(() => {
    for (const kind of ["RssAnon", "RssFile"] as const)
      peakMib[kind] = Math.max(peakMib[kind], readerMemoryMib(processes, kind));
  }, 250);
  const running = lab.start("tool", "etcdctl", "--backup", address, "--on", host, "get", "marker");
  // Until then, the tool and Pulumi use the members' cores, which they do only in the lab.
  await running.shows((output) => /Letting.*Restoring/s.exec(output)?.[0]);
  const copyBegan = Date.now();
  const { stdout, output } = await running.ended.finally(() => clearInterval(sampler));
  const ended = Date.now();
  await clients.stop();
  if (stdout !== "marker\nin the backup") throw new Error(`the backup was not read:\n${output}`);
  const [before, during] = [
    p99(clients.writeTimesMs(began - BASELINE_MS, began)),
    p99(clients.writeTimesMs(copyBegan, ended)),
  ];
  return [
    `the command: ${seconds(ended - began)}, of which the copy: ${seconds(ended - copyBegan)}`,
    `peak memory: ${peakMib.RssAnon.toFixed(0)} MiB, and ${peakMib.RssFile.toFixed(0)} MiB of mapped files`,
    `p99 of writes during the copy: ${during.toFixed(1)} ms, before it: ${before.toFixed(1)} ms, ratio ${(during / before).toFixed(2)}`,
  ].join("\n  ");
}

/** Adds up the reader's processes, which are the only ones that ask to be killed first. */
function readerMemoryMib(processes: string, kind: string): number {
  let totalKib = 0;
  for (const pid of readdirSync(processes).filter((name) => /^\d+$/.test(name))) {
    const read = (file: string) => readFileSync(join(processes, pid, file), "utf8");
    try {
      if (read("oom_score_adj") === "1000\n")
        totalKib += Number(new RegExp(`^${kind}:\\s+(\\d+)`, "m").exec(read("status"))?.[1] ?? 0);
    } catch {
      // The process has exited.
    }
  }
  return totalKib / 1024;
}
