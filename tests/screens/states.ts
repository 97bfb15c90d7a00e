// The states whose screens are kept: how each comes about in the lab, and how an operator ends it.

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StatusReport } from "../../cli/status/report.ts";
import { enginesOf } from "../../lab/commands/shared/engine.ts";
import type { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, etcdctlFor, zoneOf } from "../e2e/harness/cluster.ts";
import { leaveAsLearner, untilWell } from "../e2e/harness/faults.ts";
import type { Lab } from "../e2e/harness/lab.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";
import { editDatabase } from "../soak/harness/damage.ts";
import { moveLeader } from "./cleanStart.ts";
import { isCaughtStarting, KILLED, killAtEveryStart, untilLooping } from "./crashLoops.ts";
import { expireCertificates } from "./expireCertificates.ts";
import type { Recording } from "./recording.ts";

export interface Visit {
  readonly lab: Lab;
  readonly backups: Backups;
  /** Runs `verify`, and records the answers. `programs` is a directory whose programs replace the lab's. */
  record(programs?: string): Promise<Recording>;
  /** Types the first command that the recorded `verify` has printed. */
  followVerify(): Promise<void>;
  status(): Promise<StatusReport>;
  /** Runs `status`, and types its next command. */
  followStatus(): Promise<void>;
  /** Types commands from the manual. */
  type(block: string): Promise<void>;
}

const HOSTS = controllers(3);
const HOST = "controller-2";
const VM = `zones/${zoneOf(HOST)}/instances/${HOST}`;

const forMember = (host: string, block: string) =>
  filledIn(manualBlock("select-member"), { N: host.slice(-1) }) + block;

async function stopEtcd(lab: Lab, ...hosts: string[]): Promise<void> {
  for (const host of hosts) await lab.onHost(host, "systemctl", "stop", "etcd");
}

/** Waits until systemd is about to start etcd again. */
async function untilExited(lab: Lab): Promise<void> {
  while ((await lab.onHost(HOST, "systemctl", "show", "etcd", "-p", "SubState")) !== "SubState=auto-restart")
    await sleep(200);
}

/** Records a crash loop in which etcd exits at once. It is usually waiting for its next start, so that is what is kept. */
async function recordBetweenStarts(
  { lab, record }: Pick<Visit, "lab" | "record">,
  hosts = [HOST],
): Promise<void> {
  for (const host of hosts) await untilLooping(lab, host);
  for (let tries = 1; isCaughtStarting(await record()); tries++)
    if (tries === 10) throw new Error("etcd was starting during each of ten recordings");
}

/** record.ts repeats failed backups after each state, which would hide advice that has left one. */
async function requireNoFailedBackup(status: Visit["status"]): Promise<void> {
  const left = (await status()).notices.find(({ id }) => id === "backup-failed");
  if (left) throw new Error(`the advice has not cleared this: ${left.problem}`);
}

function majorityStopped(...hosts: string[]) {
  return async ({ lab, record, followVerify, followStatus, type }: Visit) => {
    await stopEtcd(lab, ...hosts);
    await record();
    await followVerify();
    for (const [index, host] of hosts.entries()) {
      if (index === 1) await followStatus();
      if (index === 2) await type(forMember(host, manualBlock("start-etcd")));
      // The second member to run brings the quorum back.
      if (HOSTS.length - hosts.length + index > 0) await untilWell(lab, host);
    }
  };
}

/** Every member keeps being killed, and the operator follows the manual to a larger machine type. */
function outOfMemory(lines: string, machineType: string) {
  return async ({ lab, record, status, followStatus, type }: Visit) => {
    for (const host of HOSTS) await killAtEveryStart(lab, host, lines);
    for (const host of HOSTS) await untilLooping(lab, host);
    if (lines === KILLED.whileServing) await moveLeader(lab);
    await (lines === KILLED.atOnce ? recordBetweenStarts({ lab, record }, HOSTS) : record());
    await followStatus();
    const addMemory = filledIn(manualBlock("add-memory"), { MACHINE_TYPE: machineType });
    await type(addMemory).catch(async (error: Error) => {
      if (!error.message.includes("cannot be stopped safely now")) throw error;
      console.log("The run was refused.");
      for (const { name, isInCrashLoop } of (await status()).members)
        if (isInCrashLoop) await type(forMember(name, manualBlock("stop-crashing-etcd")));
      await type(addMemory);
    });
  };
}

type States = Readonly<Record<string, (visit: Visit) => Promise<unknown>>>;

/** Each begins and ends with a healthy cluster, except for the last. */
export const STATES: States = {
  healthy: ({ record }) => record(),

  "login-expired": ({ record }) => record(join(import.meta.dirname, "expiredLogin")),

  async "iap-role-missing"({ lab, record }) {
    await lab.setTunnels({ startMs: 0, isRefused: true });
    await record();
    // This is the lab's form of the grant that the advice asks for.
    await lab.setTunnels({ startMs: 0 });
  },

  async "member-stopped"({ lab, record, followVerify }) {
    await stopEtcd(lab, HOST);
    await record();
    await followVerify();
  },

  async "member-frozen"({ lab, record, followVerify, type }) {
    await lab.must("freeze", HOST);
    for (const host of HOSTS.slice(0, 2)) await untilWell(lab, host);
    await record();
    await followVerify();
    await type(forMember(HOST, manualBlock("start-etcd").replace("systemctl start", "systemctl restart")));
  },

  "two-members-stopped": majorityStopped(...HOSTS.slice(1)),

  "three-members-stopped": majorityStopped(...HOSTS),

  async "peer-port-blocked"({ lab, record, followVerify }) {
    await lab.must("partition", HOST, "peer");
    for (const host of HOSTS.slice(0, 2)) await untilWell(lab, host);
    await record();
    await followVerify();
    await lab.must("heal", HOST);
  },

  async "backup-failed-in-past-outage"({ lab, backups, record, followVerify }) {
    await stopEtcd(lab, ...HOSTS.slice(1));
    await backups.start("controller-0").catch(() => undefined);
    for (const host of HOSTS.slice(1)) await lab.onHost(host, "systemctl", "start", "--no-block", "etcd");
    for (const host of HOSTS) await untilWell(lab, host);
    await moveLeader(lab);
    await record();
    await followVerify();
  },

  async "backup-denied"({ backups, record, followVerify }) {
    backups.grant();
    await backups.start("controller-0").catch(() => undefined);
    await record();
    await followVerify();
  },

  async "backups-denied-everywhere"({ backups, record, followStatus, status }) {
    backups.grant();
    for (const host of HOSTS) await backups.start(host).catch(() => undefined);
    await record();
    await followStatus();
    await requireNoFailedBackup(status);
  },

  async "metadata-key-added"({ lab, record, followVerify }) {
    const { metadata } = (await lab.api("GET", VM)) as { metadata: { items: object[] } };
    const items = [...metadata.items, { key: "enable-osconfig", value: "TRUE" }];
    await lab.api("POST", `${VM}/setMetadata`, { ...metadata, items });
    await record();
    await followVerify();
  },

  async "join-cut-off"({ lab, record, followStatus }) {
    await leaveAsLearner(lab, HOST);
    await record();
    await followStatus();
  },

  async "resize-killed"({ lab, record, type }) {
    await lab.set({ machineType: "n2-highmem-4" });
    const up = lab.startUp();
    const earlierStops = lab.stops().length;
    await up.shows(() => lab.stops().length > earlierStops || undefined);
    lab.cutNow();
    await up.ended;
    await record();
    await type("pulumi cancel --yes && npx --no etcd-on-gce recover && pulumi up --refresh");
  },

  async "vm-stopped"({ lab, record, followVerify }) {
    await lab.api("POST", `${VM}/stop`);
    await record();
    await followVerify();
  },

  async "up-running"({ lab, record }) {
    const up = lab.startUp("--replace", "**::member-2-install");
    await up.shows((output) => /member-2-bootstrap +updated/.exec(output) ?? undefined);
    // The run must not finish before `verify` has looked.
    const engines = enginesOf(lab.dir);
    for (const pid of engines) process.kill(pid, "SIGSTOP");
    await record().finally(() => {
      for (const pid of engines) process.kill(pid, "SIGCONT");
    });
    await up.ended;
  },

  async "certificates-expired"({ lab, record, followVerify }) {
    await expireCertificates(lab, HOSTS);
    await record();
    await followVerify();
  },

  async "member-crashed-twice"({ lab, record, followVerify, type }) {
    for (let crashes = 0; crashes < 2; crashes++) {
      await lab.onHost(HOST, "systemctl", "kill", "--signal=KILL", "etcd");
      await untilExited(lab);
      await untilWell(lab, HOST);
    }
    await record();
    await followVerify();
    await type(`npx --no etcd-on-gce ssh ${HOST} sudo systemctl reset-failed etcd`);
  },

  async "write-ahead-logs-deleted"({ lab, record, followVerify, followStatus }) {
    for (const host of HOSTS) await lab.onHost(host, "sh", "-c", "rm /var/lib/etcd/member/wal/*.wal");
    await record();
    await followVerify();
    for (const _ of HOSTS.slice(1)) await followStatus();
  },

  async "member-stopped-by-edited-file"({ lab, record, followVerify }) {
    await stopEtcd(lab, HOST);
    await lab.onHost(HOST, "sh", "-c", "echo ETCD_HEARTBEAT_INTERVAL=fast >>/etc/etcd/etcd.env");
    await lab.onHost(HOST, "systemctl", "start", "--no-block", "etcd");
    await recordBetweenStarts({ lab, record });
    await followVerify();
  },

  async "member-stopped-by-wrong-owner"({ lab, record, followVerify }) {
    await stopEtcd(lab, HOST);
    await lab.onHost(HOST, "etcdutl", "defrag", "--data-dir", "/var/lib/etcd");
    await lab.onHost(HOST, "systemctl", "start", "--no-block", "etcd");
    await recordBetweenStarts({ lab, record });
    await followVerify();
  },

  async "member-crashing-on-its-data"({ lab, record, followVerify }) {
    await editDatabase(lab, HOST, (file) => file.fill(0xff, 0, 8192));
    await recordBetweenStarts({ lab, record });
    await followVerify();
  },

  async "data-disk-read-only"({ lab, record, followStatus }) {
    await stopEtcd(lab, HOST);
    await lab.onHost(HOST, "mount", "-o", "remount,ro", "/mnt/disks/etcd");
    await lab.onHost(HOST, "systemctl", "start", "--no-block", "etcd");
    await recordBetweenStarts({ lab, record });
    await followStatus();
  },

  "all-killed-while-serving": outOfMemory(KILLED.whileServing, "n2-highmem-8"),

  "all-killed-at-once": outOfMemory(KILLED.atOnce, "n2-highmem-16"),

  "all-killed-while-loading": outOfMemory(KILLED.whileLoading, "n2-highmem-32"),

  async "full-disk-freed"({ lab, record, status, followStatus, type }) {
    await lab.must("fill", HOST);
    // etcd only runs out of space once it has filled its preallocated WAL file.
    const put = `head -c 1000000 /dev/urandom | base64 -w0 | ${etcdctlFor()} put big >/dev/null`;
    await lab.onHost("controller-0", "bash", "-c", `for i in $(seq 60); do ${put}; done; true`);
    await untilLooping(lab, HOST);
    await lab.must("unfill", HOST);
    await untilWell(lab, HOST);
    while ((await status()).members.some(({ isInCrashLoop }) => isInCrashLoop)) await sleep(1000);
    await record();
    await followStatus();
    for (const { finalCommand } of (await status()).notices) if (finalCommand) await type(finalCommand);
  },

  async "vm-deleted"({ lab, record, followVerify }) {
    await new Cluster(lab).loseVm(HOST);
    await record();
    await followVerify();
  },

  async "cluster-split"({ lab, record }) {
    await stopEtcd(lab, HOST);
    // The partition keeps the others from learning that this member has removed them.
    await lab.must("partition", HOST, "peer");
    const script = `echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/etcd/etcd.env && systemctl start etcd &&
      sed -i /FORCE_NEW_CLUSTER/d /etc/etcd/etcd.env && systemctl restart etcd`;
    await lab.onHost(HOST, "sh", "-c", script);
    for (const host of HOSTS) await untilWell(lab, host);
    await record();
  },
};

/** These begin and end with a healthy cluster of five members. */
export const STATES_OF_FIVE: States = {
  async "two-of-five-without-data"({ lab, record, followVerify }) {
    await moveLeader(lab, "controller-0");
    for (const host of ["controller-1", "controller-3"]) await lab.must("wipe", host);
    await untilWell(lab, "controller-0");
    // systemd tries to start etcd once more, and the start guard refuses.
    for (const host of ["controller-1", "controller-3"])
      while (
        (await lab.onHost(host, "systemctl", "show", "etcd", "-p", "SubState")) === "SubState=auto-restart"
      )
        await sleep(200);
    await record();
    await followVerify();
  },
};

/** The one state that is not repaired. */
export const UNREPAIRED = "cluster-split";
