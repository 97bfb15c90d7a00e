import { setTimeout as sleep } from "node:timers/promises";
import type { Backups } from "../e2e/harness/backups.ts";
import { controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { type Lab, UP } from "../e2e/harness/lab.ts";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram.ts";
import { compared } from "./lab.ts";
import { ETCD_VERSION } from "./settings.ts";

/** The release whose outage must not be exceeded. */
const BASELINE = "0.2.0";
const HOSTS = controllers(3);
const POLL_MS = 250;
/** It succeeds only on the restored data, which lacks the key that is written after the backup. */
const FIRST_WRITE = `e="${etcdctlFor()} --dial-timeout=1s --command-timeout=1s"
found=$($e get after-backup) && [ -z "$found" ] && $e put first write`;

/** How long the `restore` command keeps a running cluster from serving, with this release and with the baseline. */
export async function compareOutages(lab: Lab, backups: Backups): Promise<string> {
  const { outageMs, address } = await timeOutage(lab, backups);
  // The baseline gets a cluster of its own with the same data, so that it is not measured while it takes over this one.
  const project = programOf(commitOf(BASELINE), lab);
  await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
  backups.grant("objectCreator", "objectViewer");
  await lab.set({ ...sumOf(ETCD_VERSION), restoreFrom: address });
  await lab.must(...UP, "-C", project);
  const baseline = await timeOutage(lab, backups, "-C", project);
  return compared(
    "`restore` onto running VMs, from the first stop to the first write",
    outageMs,
    BASELINE,
    baseline.outageMs,
  );
}

async function timeOutage(lab: Lab, backups: Backups, ...flags: string[]) {
  const address = await backups.save("controller-0");
  await backups.put("after-backup", "lost");
  const began = Date.now();
  let isOver = false;
  const restoring = lab.must("tool", "restore", address, "--yes", ...flags).finally(() => {
    isOver = true;
  });
  const firstStop = () => lab.stops().find(({ at }) => at >= began)?.at;
  const hasWritten = () =>
    lab.onHost("controller-0", "sh", "-c", FIRST_WRITE).then(
      () => true,
      () => false,
    );
  const probe = async () => {
    for (;;) {
      const [stoppedAt, wasOver] = [firstStop(), isOver];
      if (stoppedAt !== undefined && (await hasWritten())) return Date.now() - stoppedAt;
      if (wasOver)
        throw new Error("the restore has ended, but the cluster takes no write on the backup's data");
      await sleep(POLL_MS);
    }
  };
  const [, outageMs] = await Promise.all([restoring, probe()]);
  for (const host of HOSTS) await lab.onHost(host, "sh", "-c", "rm -r /mnt/disks/etcd/archive-*");
  return { outageMs, address };
}
