import * as pulumi from "@pulumi/pulumi";
import { includesBackup } from "../../core/etcd/backup.ts";
import { restoredBackupsIn } from "../../core/plan/lastRun.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../core/plan/restore.ts";
import type { DrivenCluster } from "./controllerSteps.ts";
import {
  consentRefusal,
  leftoverSettingRefusal,
  missingConsent,
  type RestoreRequest,
} from "./restoreConsent.ts";
import { restoreMayLoseData } from "./rollout.ts";

// Asks the controllers whether a restore may begin, and later whether their members may start on its data.

interface AdmittedRestore {
  /** Empty if the plan names no backup, or if it has been restored already. */
  readonly backupToRestore: string;
  /** When the `restore` command began this restore, if it did. */
  readonly beganMs?: number;
}

/**
 * Decides whether this run restores the backup that its plan names. A restore without consent ends the run.
 *
 * Asks the members, because the outputs miss a restore if its run failed in the last phase or the state is outdated.
 * One member is enough: none starts until all of them have the backup.
 */
export async function admitRestore(plan: Plan, cluster: DrivenCluster): Promise<AdmittedRestore> {
  const backup = plan.backupToRestore;
  if (!backup) return { backupToRestore: "" };
  const answers = await cluster.restoreStates();
  const states = [...answers.values()];
  if (states.some(({ history }) => includesBackup(history, backup))) {
    void pulumi.log.info(`restoreFrom: ${backup} has already been restored`);
    return { backupToRestore: "" };
  }
  await requireConsent(plan, cluster, answers);
  const times = states.flatMap(
    ({ inProgress }) => (inProgress?.backup === backup && inProgress.beganMs) || [],
  );
  if (times.length === 0) return { backupToRestore: backup };
  // A time in the future would make every later restore move revisions backwards.
  return { backupToRestore: backup, beganMs: Math.min(Math.max(...times), Date.now()) };
}

async function requireConsent(
  plan: Plan,
  cluster: DrivenCluster,
  answers: RestoreRequest["answers"],
): Promise<void> {
  const [backup, confirmedBackup] = [plan.backupToRestore, process.env[CONFIRMED_BACKUP_VARIABLE]];
  const target = { stack: pulumi.getStack() };
  // The plan names such a backup only once the disks that it was restored onto are gone.
  if (backup !== confirmedBackup && includesBackup(restoredBackupsIn(plan.lastOutputs ?? {}), backup))
    await cluster.driver.fail(leftoverSettingRefusal(backup, target));
  const hasDiskWithoutVm = plan.controllers.some(({ disk, vm }) => disk && !vm);
  const request: RestoreRequest = {
    backup,
    confirmedBackup,
    // Such a disk cannot be read, so it may have data.
    mayLoseData: hasDiskWithoutVm || (await restoreMayLoseData(plan, cluster)),
    isFounded: plan.isFounded,
    withDisk: plan.controllers.filter(({ disk }) => disk).map(({ name }) => name),
    answers,
  };
  const reasons = missingConsent(request);
  if (reasons.length === 0) return;
  // These say where etcd is still running, or why SSH has failed, with the error codes that people search for.
  const blockers = await cluster.restoreBlockers();
  await cluster.driver.fail(consentRefusal(request, [...reasons, ...blockers], target));
}

/** Returns a line for each of these controllers that does not confirm that it has the backup's data. */
export async function missingRestoredData(
  cluster: DrivenCluster | undefined,
  backup: string,
  names: readonly string[],
): Promise<string[]> {
  const states = names.length > 0 ? await cluster?.restoreStates() : undefined;
  return names.flatMap((name) => {
    const state = states?.get(name);
    if (!state) return [`${name} did not answer over SSH`];
    const hasData = [state.unstarted, ...state.history].includes(backup);
    return hasData ? [] : [`${name} does not, although Pulumi's state says so. Was this restore aborted?`];
  });
}
