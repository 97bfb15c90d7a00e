// Crash loops in the lab. Its hosts have no memory limit of their own, so a script does the kernel's killing.

import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../e2e/harness/lab.ts";
import { answersTo, type Recording } from "./recording.ts";

const REAL_ETCD = "/usr/local/lib/real-etcd";

/** What etcd does before it is killed, as lines of a shell script. */
export const KILLED = {
  atOnce: "kill -KILL $$",
  whileLoading: "sleep 30; kill -KILL $$",
  // On a busy machine, `verify` needs most of a minute to get as far as the hashes.
  whileServing: `(sleep 60; kill -KILL $$) & exec ${REAL_ETCD} "$@"`,
} as const;

/** Has etcd killed after every start, until the VM restarts, as it does for a new machine type. */
export async function killAtEveryStart(lab: Lab, host: string, lines: string): Promise<void> {
  const script = `#!/bin/sh\n[ "$1" != --version ] || exec ${REAL_ETCD} "$@"\n${lines}`;
  const plant = `etcd=$(readlink -f /usr/local/bin/etcd) && cp "$etcd" ${REAL_ETCD} &&
    echo "$0" >${REAL_ETCD}.sh && chmod +x ${REAL_ETCD}.sh && mount --bind ${REAL_ETCD}.sh "$etcd"`;
  await lab.onHost(host, "sh", "-c", plant, script);
  await lab.onHost(host, "systemctl", "reset-failed", "etcd");
  await lab.onHost(host, "systemctl", "kill", "--signal=KILL", "etcd");
}

/** Waits until systemd has restarted etcd three times. @throws Error after five minutes. */
export async function untilLooping(lab: Lab, host: string): Promise<void> {
  const end = Date.now() + 300_000;
  while (Number(await lab.onHost(host, "systemctl", "show", "etcd", "-p", "NRestarts", "--value")) < 3) {
    if (Date.now() > end) throw new Error(`etcd on ${host} does not keep crashing`);
    await sleep(1000);
  }
}

/** Whether a controller has answered during one of the short moments in which systemd was starting etcd again. */
export function isCaughtStarting(recording: Recording): boolean {
  const subStates = answersTo(recording, "check")
    .flatMap(({ answer }) => answer.differences.unit ?? [])
    .filter(([, what]) => what === "unit SubState");
  return (
    subStates.some(([, , , found]) => found !== "auto-restart") ||
    answersTo(recording, "status-with-probes").some(
      ({ answer }) => answer.isRestarting && answer.state !== "stopped",
    )
  );
}
