// Removes what earlier states and chance have left in a cluster, so that a state's answers do not depend on them.

import type { Backups } from "../e2e/harness/backups.ts";
import { etcdctlFor } from "../e2e/harness/cluster.ts";
import type { Lab } from "../e2e/harness/lab.ts";

/** Most faults hit controller-2, and a rolling change begins with controller-0. Neither then causes an election. */
const LEADER = "controller-1";

/** Leaves a healthy cluster with a known leader, no crashes on record, and a new backup from every member. */
export async function cleanStart(lab: Lab, backups: Backups, hosts: readonly string[]): Promise<void> {
  const forgetCrashes = "systemctl reset-failed etcd && journalctl --quiet --rotate --vacuum-size=1";
  await Promise.all(
    hosts.map(async (host) => {
      await lab.onHost(host, "sh", "-c", forgetCrashes);
      await backups.save(host);
    }),
  );
  await moveLeader(lab);
}

/** Every member has to be running, or about to be. */
export async function moveLeader(lab: Lab, host = LEADER): Promise<void> {
  const script = `move() {
      list=$(${etcdctlFor()} member list) || return
      id=$(echo "$list" | awk -F ', ' '$3 == "${host}" { print $1 }')
      ${etcdctlFor()} --endpoints="$(echo "$list" | awk -F ', ' '{ print $5 }' | paste -sd ,)" move-leader "$id"
    }
    for _ in $(seq 20); do move && exit; sleep 0.5; done
    exit 1`;
  await lab.onHost(host, "bash", "--norc", "-c", script);
}
