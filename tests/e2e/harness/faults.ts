import { layBadCertificate } from "./badCertificate.ts";
import type { Lab } from "./lab.ts";

/** A fault that hits one controller, and how to end it. */
export interface Fault {
  readonly name: string;
  strike(lab: Lab, host: string): Promise<unknown>;
  /** Removes the cause. Any further recovery is the product's job. */
  cease(lab: Lab, host: string): Promise<unknown>;
  /** Whether the member stays broken until `up` reruns its phases, with the command that `verify` prints. */
  readonly needsUp: boolean;
  /** Whether the member's data is gone for good. */
  readonly takesData?: true;
}

function reversible(name: string, strike: string[], cease: string): Fault {
  const [command = "", ...words] = strike;
  return {
    name,
    strike: (lab, host) => lab.must(command, host, ...words),
    cease: (lab, host) => lab.must(cease, host),
    needsUp: false,
  };
}

function permanent(name: string, strike: Fault["strike"]): Fault {
  return { name, strike, cease: async () => {}, needsUp: true };
}

/** Every fault that the tests inject into a member. */
export const FAULTS: readonly Fault[] = [
  reversible("power cut", ["power-off"], "reset"),
  reversible("frozen", ["freeze"], "thaw"),
  reversible("partitioned from its peers", ["partition", "peer"], "heal"),
  reversible("inbound traffic dropped", ["partition", "in"], "heal"),
  reversible("outbound traffic dropped", ["partition", "out"], "heal"),
  reversible("all traffic dropped", ["partition", "both"], "heal"),
  reversible("disk full", ["fill"], "unfill"),
  { ...permanent("data wiped", (lab, host) => lab.must("wipe", host)), takesData: true },
  permanent("certificate expired", (lab, host) => layBadCertificate(lab, host, "expired")),
  permanent("certificate from the wrong CA", (lab, host) => layBadCertificate(lab, host, "wrong CA")),
];

/** The name of a controller's member in the stack. */
export function memberOf(host: string): string {
  return host.replace("controller", "member");
}

/**
 * Ends a fault, applies the fix that `verify` suggests, and waits until the member is healthy.
 *
 * @param settingsBefore the settings from before a pending change, which may have to wait until the member is healthy.
 */
export async function repair(
  lab: Lab,
  host: string,
  fault: Fault,
  settingsBefore = lab.settings(),
): Promise<void> {
  await fault.cease(lab, host);
  if (fault.needsUp) {
    const { status, output } = await lab.run("verify");
    // After an `up` that the fault has stopped, the remedy is to finish that run.
    const isUnfinished = /^brought up +DRIFT/m.test(output);
    const phase = `**::${memberOf(host)}-${fault.takesData ? "converge" : "install"}`;
    const remedy = isUnfinished ? "run `pulumi up` from that run's commit" : `pulumi up --replace '${phase}'`;
    // An `up` that ran into the fault may have fixed it already.
    if (status !== 0) {
      if (!output.includes(remedy)) throw new Error(`verify does not say how to repair ${host}:\n${output}`);
      await runAgain(lab, phase, settingsBefore);
    }
  }
  await untilWell(lab, host);
  // Some faults crash etcd, and `verify` fails for repeated crashes until they are acknowledged.
  await lab.onHost(host, "systemctl", "reset-failed", "etcd");
}

/** Follows docs/operate/replace-member.md: if a change is refused while the member is down, revert it first. */
async function runAgain(lab: Lab, phase: string, settingsBefore: string): Promise<void> {
  const again = ["--replace", phase];
  const { status, output } = await lab.up({}, ...again);
  if (status === 0) return;
  const declared = lab.settings();
  if (declared === settingsBefore || !/refused|UPGRADE_TOO_EARLY|same run that changes the CAs/.test(output))
    throw new Error(output);
  lab.putSettings(settingsBefore);
  await lab.mustUp({}, ...again);
  lab.putSettings(declared);
}

/** Kills a join just before it promotes the learner. A phase runs every program through `timeout`, which this wraps. */
const KILLING_TIMEOUT = `#!/bin/sh
case "$*" in *" member promote "*) rm "$0"; kill -9 $PPID; exit 1 ;; esac
exec /usr/bin/timeout "$@"`;

/** Wipes a member, and cuts its rejoin off before the promotion. */
export async function leaveAsLearner(lab: Lab, host: string): Promise<void> {
  await lab.must("wipe", host);
  const plant = 'echo "$0" >/usr/local/bin/timeout; chmod +x /usr/local/bin/timeout';
  await lab.onHost(host, "sh", "-c", plant, KILLING_TIMEOUT);
  await lab.upRefused({}, "--replace", `**::${memberOf(host)}-converge`);
}

/** Waits until a member is healthy. @throws Error with etcdctl's output after three minutes. */
export async function untilWell(lab: Lab, host: string): Promise<void> {
  const end = Date.now() + 180_000;
  for (;;) {
    const { status, output } = await lab.run("etcdctl", `@${host}`, "endpoint", "health");
    if (status === 0) return;
    if (Date.now() > end) throw new Error(`${host} did not become healthy after its fault ended:\n${output}`);
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

/**
 * Waits until no controller is still retransmitting to a peer. Many releases of etcd keep a connection through
 * a partition, and TCP may then wait for two minutes before it tries that connection again. Two followers can thus be
 * healthy without reaching each other, and a fault of the leader would cost the quorum.
 */
export async function untilPeersAreReconnected(lab: Lab, hosts: readonly string[]): Promise<void> {
  const wait = `while ss -Htni state established '( sport = :2380 or dport = :2380 )' | grep -q backoff; do sleep 1; done`;
  await Promise.all(hosts.map((host) => lab.onHost(host, "timeout", "170", "sh", "-c", wait)));
}
