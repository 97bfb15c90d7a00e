// Which IAM policies and permissions a situation calls for.

import { type IamResource, onProject, onServiceAccount } from "../../preflight/iam.ts";
import type { Need, PermissionTest } from "../../preflight/permissions.ts";
import { resourcesIn, rolesOf } from "../../preflight/roles.ts";
import { isMissing } from "../decide/answers/missingResources.ts";
import { deployerScopeOf, roleScopeOf, type Situation } from "../decide/answers/situation.ts";
import { UPDATE_BUCKET } from "../decide/state/bucket.ts";
import { accountOf, JOBS } from "../goal/jobs.ts";

export function policiesNeeded(situation: Situation): IamResource[] {
  const { project, settings, github, onCall, onCallRecord, backupChoice, alerts, vmAccount } = situation;
  const scope = roleScopeOf(situation);
  const on = resourcesIn(scope);
  const jobAccounts = github ? JOBS.map((job) => onServiceAccount(accountOf(job, project), project)) : [];
  return [
    ...(onCall && onCallRecord?.length ? rolesOf("onCall", scope).map((role) => role.on) : []),
    ...(onCallRecord?.length ? [on.project, vmAccount.isFromInit && on.vmAccount] : []),
    ...(settings.osLoginServiceAccount
      ? [on.project, on.loginAccount, vmAccount.isFromInit && on.vmAccount]
      : []),
    ...(github
      ? [on.project, on.stateBucket, on.key, on.backupBucket, vmAccount.isNamed && on.vmAccount]
      : []),
    ...jobAccounts,
    (alerts === "on" || vmAccount.isToBeNamed) && on.project,
    backupChoice.bucket && on.backupBucket,
  ].filter((resource) => !!resource);
}

/** One request for each resource has every permission that the table of roles lists there, and that for granting a role. */
export function permissionTests(situation: Situation): PermissionTest[] {
  const { project, github, onCall, backupChoice } = situation;
  const scope = roleScopeOf(situation);
  const toDeploy = rolesOf("deployer", deployerScopeOf(situation));
  const toGrant = [
    ...(onCall ? rolesOf("onCall", scope) : []),
    // Those who are on call already get their role on a new account.
    ...(!situation.hasResources && situation.vmAccount.isFromInit
      ? rolesOf("onCall", scope, "vmAccount")
      : []),
    ...(backupChoice.renewsGrant ? rolesOf("controllers", scope, "backupBucket") : []),
    ...(github ? rolesOf("verify", scope, "backupBucket") : []),
  ]
    // The policy of a bucket that this run sets up is written whole, without asking.
    .filter(({ place }) => !(place === "backupBucket" && backupChoice.bucket));
  return [
    ...rolesOf("installer", scope, "project"),
    ...toDeploy,
    // Whoever may use every key in the project needs no grant on a new one.
    ...rolesOf("deployer", scope, "key").map((role) => ({ ...role, on: onProject(project) })),
    ...rolesOf("deployer", scope, "stateBucket").map(({ on }) => ({ on, permissions: [UPDATE_BUCKET] })),
    ...[...toDeploy, ...toGrant].map(({ on }) => ({ on, permissions: on.toGrant.permissions })),
  ].filter(({ on }) => !isMissing(situation, on));
}

/** The tests for the resources on which a draft of the plan needs a permission that {@link permissionTests} lacks. */
export function furtherTests(situation: Situation, needs: readonly Need[]): PermissionTest[] {
  const earlier = permissionTests(situation);
  const isTested = (label: string, permission: string) =>
    earlier.some(({ on, permissions }) => on.label === label && permissions.includes(permission));
  const labels = needs.flatMap(({ on, permissions }) =>
    permissions.every((one) => isTested(on.label, one)) ? [] : on.label,
  );
  return [...earlier, ...needs].filter(({ on }) => labels.includes(on.label));
}
