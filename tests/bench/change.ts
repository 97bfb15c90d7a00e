import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";
import { Workload } from "../e2e/harness/workload";
import { withPlainSsh } from "./byHand";
import { compared, lab, timed, UP } from "./lab";
import { ETCD_VERSION, SETTINGS } from "./settings";

/** How long the clients run before and after the restarts, so that they see the whole of the first and last pause. */
const MARGIN_MS = 3000;
const HOSTS = controllers(3);

async function set(settings: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, value] of Object.entries(settings))
    await lab("pulumi", "config", "set", `etcd-on-gce:${name}`, value);
}

/** Compares a rolling restart caused by a setting with the same restarts by hand, each while clients are writing. */
export async function benchChange(): Promise<string> {
  const running = new Lab(undefined, process.env.ETCD_LAB_DIR);
  await running.mustUp(CLIENTS_MAY_REACH);
  const noChange = await underLoad(running, () => lab("pulumi", ...UP));
  await set(SETTINGS.rollingRestart);
  const change = await underLoad(running, () => lab("pulumi", ...UP));
  const byHand = await withPlainSsh(running, HOSTS, (ssh) =>
    underLoad(running, async () => {
      // A careful operator restarts the leader last. The command returns once the member is serving again.
      for (const host of HOSTS.toReversed()) await ssh(host, "sudo systemctl restart etcd");
    }),
  );
  return [
    compared("a rolling restart of three members by an up", change.ms, "by hand", byHand.ms),
    compared("  less an up without changes", change.ms - noChange.ms, "by hand", byHand.ms),
    `  clients during the up: ${change.noticed}`,
    `  clients during the restarts by hand: ${byHand.noticed}`,
  ].join("\n");
}

/** Clients notice a leader's restart most, so both sides have to start with the same leader. */
async function makeFirstMemberLeader(running: Lab): Promise<void> {
  const cluster = new Cluster(running);
  const leader = await cluster.leader(HOSTS);
  if (leader === "controller-0") return;
  const { "controller-0": id = "" } = await cluster.memberIds();
  await running.must("etcdctl", `@${leader}`, "move-leader", id);
}

/** Times the work, and describes what clients have noticed of it. */
async function underLoad(
  running: Lab,
  work: () => PromiseLike<unknown>,
): Promise<{ ms: number; noticed: string }> {
  await makeFirstMemberLeader(running);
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
