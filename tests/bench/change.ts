import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS_MAY_REACH, controllers } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";
import { Workload } from "../e2e/harness/workload";
import { withPlainSsh } from "./byHand";
import { compared, lab, timed, UP } from "./lab";
import { ETCD_VERSION, SETTINGS } from "./settings";

/** How long the clients run before and after the restarts, so that they see the whole of the first and last pause. */
const MARGIN_MS = 3000;

async function set(settings: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, value] of Object.entries(settings))
    await lab("pulumi", "config", "set", `etcd-on-gce:${name}`, value);
}

/** Compares a rolling restart caused by a setting with the same restarts by hand, each while clients are writing. */
export async function benchChange(): Promise<string> {
  const hosts = controllers(3);
  const running = new Lab(undefined, process.env.ETCD_LAB_DIR);
  await running.mustUp(CLIENTS_MAY_REACH);
  await set(SETTINGS.rollingRestart);
  const change = await underLoad(running, () => lab("pulumi", ...UP));
  const byHand = await withPlainSsh(running, hosts, (ssh) =>
    underLoad(running, async () => {
      // The command returns once the member is serving again.
      for (const host of hosts) await ssh(host, "sudo systemctl restart etcd");
    }),
  );
  return [
    compared("a rolling restart of three members by an up", change.ms, "by hand", byHand.ms),
    `  clients during the up: ${change.noticed}`,
    `  clients during the restarts by hand: ${byHand.noticed}`,
  ].join("\n");
}

/** Times the work, and describes what clients have noticed of it. */
async function underLoad(
  running: Lab,
  work: () => PromiseLike<unknown>,
): Promise<{ ms: number; noticed: string }> {
  const clients = await Workload.start(running);
  await sleep(MARGIN_MS);
  const ms = await timed(work);
  await sleep(MARGIN_MS);
  const { acknowledgedWrites, unknownWrites, longestWriteGapMs } = await clients.stop();
  const failed = `${unknownWrites} of ${acknowledgedWrites + unknownWrites} writes failed`;
  return { ms, noticed: `${failed}, longest pause ${longestWriteGapMs} ms` };
}

/** Compares a first `up` of seven members with a first `up` of one. */
export async function benchScale(): Promise<string> {
  await lab("build", "etcd", ETCD_VERSION);
  const firstUp = async (settings: Readonly<Record<string, string>>) => {
    await set(settings);
    const took = await timed(() => lab("pulumi", ...UP));
    await lab("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
    return took;
  };
  const seven = await firstUp(SETTINGS.sevenMembers);
  return compared("a first up with seven members", seven, "with one", await firstUp(SETTINGS.oneMember));
}
