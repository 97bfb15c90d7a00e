import { type Disturbance, describeDisturbance, totalOf, whileBusy } from "../e2e/harness/busy.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { PROD_ETCD_VERSION } from "../stacks/index.ts";
import { withPlainSsh } from "./byHand.ts";
import { compared, lab, timed, UP } from "./lab.ts";
import { ETCD_VERSION, SETTINGS } from "./settings.ts";

/** The number of elections depends on which member leads, and alternates, so the number of restarts is even. */
const RESTARTS = 4;
const HOSTS = controllers(3);

async function set(settings: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, value] of Object.entries(settings))
    await lab("pulumi", "config", "set", `etcd-on-gce:${name}`, value);
}

/** Compares rolling restarts caused by a setting with the same restarts by hand, each under a busy workload. */
export async function benchChange(): Promise<string> {
  await lab("build", "etcd", PROD_ETCD_VERSION);
  const running = new Lab(undefined, process.env.ETCD_LAB_DIR);
  const up = () => lab("pulumi", ...UP);
  await running.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: PROD_ETCD_VERSION });
  // A user's cluster has the leader that the previous rolling restart has left.
  await running.mustUp(SETTINGS.rollingRestart);
  const noChange = await whileBusy(running, up);
  const changes = await repeated(async (round) => {
    await set(round % 2 === 0 ? SETTINGS.nextRollingRestart : SETTINGS.rollingRestart);
    return whileBusy(running, up);
  });
  const byHand = await withPlainSsh(running, HOSTS, (ssh) =>
    repeated(async () => {
      const leader = await new Cluster(running).leader(HOSTS);
      return whileBusy(running, async () => {
        // A careful operator restarts the leader last. The command returns once the member is serving again.
        for (const host of [...HOSTS.filter((one) => one !== leader), leader])
          await ssh(host, "sudo systemctl restart etcd");
      });
    }),
  );
  const [upMs, byHandMs] = [totalOf(changes).ms / RESTARTS, totalOf(byHand).ms / RESTARTS];
  return [
    compared(
      `a rolling restart of three members of ${PROD_ETCD_VERSION} by an up`,
      upMs,
      "by hand",
      byHandMs,
    ),
    compared("  less an up without changes", upMs - noChange.ms, "by hand", byHandMs),
    `  with up: ${describeDisturbance(changes)}`,
    `  by hand: ${describeDisturbance(byHand)}`,
  ].join("\n");
}

async function repeated(restart: (round: number) => Promise<Disturbance>): Promise<Disturbance[]> {
  const results: Disturbance[] = [];
  for (let round = 0; round < RESTARTS; round++) results.push(await restart(round));
  return results;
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
