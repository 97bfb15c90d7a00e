import { projectOfAccount } from "../../../../core/serviceAccounts.ts";
import type { Access } from "../../../preflight/access.ts";
import type { RoleScope } from "../../../preflight/roles.ts";
import type { Facts } from "../../facts/facts.ts";
import type { Goal } from "../../goal/goal.ts";
import { accessOf } from "../apis.ts";
import { type BackupChoice, bucketToVet, chooseBackups, mayUseDefaultBucket } from "../backups/choice.ts";
import { type AlertsMode, alertsModeOf, mayHaveAlerts } from "./alertsMode.ts";
import { onCallRecordOf } from "./peopleOnCall.ts";
import { type StackStatus, stackStatusOf } from "./stackStatus.ts";
import { namesakeOf, type VmAccount, vmAccountOf } from "./vmAccount.ts";

/** The goal, the facts, and the answers that several parts depend on. Each part of the plan is a function of this. */
export interface Situation extends Goal, StackStatus {
  readonly facts: Facts;
  readonly access: Access;
  readonly backupChoice: BackupChoice;
  readonly alerts: AlertsMode;
  readonly vmAccount: VmAccount;
  readonly onCallRecord: readonly string[] | undefined;
}

/** @throws Error if the flags do not fit the stack. */
export function situationOf(goal: Goal, facts: Facts): Situation {
  const status = stackStatusOf(goal, facts.stack);
  const backupChoice = chooseBackups(goal, status, facts);
  const alerts = alertsModeOf(goal, status, facts);
  const onCallRecord = onCallRecordOf(goal, status);
  const hasGrants =
    !!backupChoice.bucket ||
    !!backupChoice.renewsGrant ||
    !!onCallRecord?.length ||
    (status.isNewStack && alerts === "on");
  const vmAccount = vmAccountOf(goal, status, facts, hasGrants);
  const access = accessOf(goal, facts.access);
  return { ...goal, ...status, facts, access, backupChoice, alerts, vmAccount, onCallRecord };
}

/** The projects whose service accounts matter. There are none if `init` grants nothing to an account, and no other stack may own it. */
export function projectsWithAccounts(goal: Goal, status: StackStatus): string[] {
  const { project, settings, backups, github } = goal;
  const home = projectOfAccount(settings.serviceAccountEmail);
  const mayGrant =
    !!(backups || onCallRecordOf(goal, status)?.length || github || settings.osLoginServiceAccount) ||
    mayUseDefaultBucket(goal, status) ||
    !!bucketToVet(goal, status) ||
    mayHaveAlerts(goal, status) ||
    (!status.hasResources && !!namesakeOf(goal));
  return [...(mayGrant ? [project] : []), ...(home ? [home] : [])];
}

/** The stack's resources after this run, for the table of roles. */
export function roleScopeOf({ project, settings, backend, backupChoice, vmAccount }: Situation): RoleScope {
  return {
    project,
    settings,
    vmAccount: vmAccount.address,
    isAccountNamed: vmAccount.isNamed,
    backupBucket: backupChoice.bucket?.bucket ?? settings.backupBucket,
    ...("bucket" in backend && { stateBucket: backend.bucket, key: backend.key }),
  };
}

/** An account that is yet to be created is checked as if the program created it, which takes the same roles. */
export function deployerScopeOf(situation: Situation): RoleScope {
  const { isNamed, isNew } = situation.vmAccount;
  return { ...roleScopeOf(situation), isAccountNamed: isNamed && !isNew };
}
