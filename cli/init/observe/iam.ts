// Reads the IAM policies, and tests the permissions, on which a run's grants depend.

import { absent } from "../../preflight/fact.ts";
import { type IamResource, onBucket, onProject, onServiceAccount } from "../../preflight/iam.ts";
import { observePermissions } from "../../preflight/lookUps.ts";
import type { Need } from "../../preflight/permissions.ts";
import { resourcesIn, rolesOf } from "../../preflight/roles.ts";
import type { Login } from "../../preflight/tools.ts";
import { looksForPeopleOnCall } from "../decide/answers/peopleOnCall.ts";
import { deployerScopeOf, roleScopeOf, type Situation } from "../decide/answers/situation.ts";
import { accountExists } from "../decide/serviceAccounts.ts";
import { UPDATE_BUCKET } from "../decide/state/bucket.ts";
import type { Facts } from "../facts/facts.ts";
import { accountOf, JOBS } from "../goal/jobs.ts";
import { observePolicy } from "./google.ts";

/** @param earlier the facts so far. A policy among them is not read again. */
export async function observeIam(
  situation: Situation,
  login: Login,
): Promise<Pick<Facts, "policies" | "permissions">> {
  const { facts, backupChoice } = situation;
  const { bucket } = backupChoice;
  const policies = { ...facts.policies };
  const readPolicies = (resources: readonly IamResource[]) =>
    Promise.all(
      [...new Map(resources.map((on) => [on.label, on])).values()].map(async (on) => {
        const flags =
          bucket && on.label === onBucket(bucket.bucket).label ? [`--project=${bucket.project}`] : [];
        policies[on.label] ??= isMissing(situation, on) ? absent() : await observePolicy(on, ...flags);
      }),
    );
  const tests = permissionTests(situation).filter(({ on }) => !isMissing(situation, on));
  const [permissions] = await Promise.all([
    observePermissions(login, tests),
    readPolicies(policiesNeeded(situation)),
  ]);
  // If only gcloud can reach Google, a resource's policy has to stand in for the test.
  const untested = tests.filter(({ on }) => permissions[on.label]?.state !== "known");
  await readPolicies(untested.map(({ on }) => on).filter(({ api }) => api !== "cloudresourcemanager"));
  return { policies, permissions };
}

function policiesNeeded(situation: Situation): IamResource[] {
  const { project, settings, github, onCall, backupChoice, alerts, vmAccount } = situation;
  const scope = roleScopeOf(situation);
  const on = resourcesIn(scope);
  const jobAccounts = github ? JOBS.map((job) => onServiceAccount(accountOf(job, project), project)) : [];
  return [
    ...(onCall ? rolesOf("onCall", scope).map((role) => role.on) : []),
    ...(looksForPeopleOnCall(situation) && on.vmAccount
      ? [on.project, on.vmAccount, settings.backupBucket && onBucket(settings.backupBucket)]
      : []),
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
function permissionTests(situation: Situation): Pick<Need, "on" | "permissions">[] {
  const { project, github, onCall, backupChoice } = situation;
  const scope = roleScopeOf(situation);
  const on = resourcesIn(scope);
  const toDeploy = rolesOf("deployer", deployerScopeOf(situation));
  const grantedOn = [
    ...[...toDeploy, ...(onCall ? rolesOf("onCall", scope) : [])].map((role) => role.on),
    github && on.backupBucket,
    // The policy of a bucket that this run sets up is written whole, without asking.
  ].filter(
    (resource) => !!resource && !(backupChoice.bucket && resource.label === on.backupBucket?.label),
  ) as IamResource[];
  return [
    ...rolesOf("installer", scope, "project"),
    ...toDeploy,
    // Whoever may use every key in the project needs no grant on a new one.
    ...rolesOf("deployer", scope, "key").map((role) => ({ ...role, on: onProject(project) })),
    ...(on.stateBucket ? [{ on: on.stateBucket, permissions: [UPDATE_BUCKET] }] : []),
    ...grantedOn.map((resource) => ({ on: resource, permissions: resource.toGrant.permissions })),
  ];
}

/** Whether an earlier round has shown that the resource does not exist, so that asking about it would tell nothing. */
function isMissing(situation: Situation, { label }: IamResource): boolean {
  const { facts, project, settings, vmAccount } = situation;
  const on = resourcesIn(roleScopeOf(situation));
  if (label === on.stateBucket?.label) return facts.stateBucket?.state === "absent";
  if (label === on.key?.label) return facts.key?.state === "absent";
  if (label === on.backupBucket?.label) return facts.backupBucket?.bucket.state === "absent";
  if (label === on.vmAccount?.label) return !!vmAccount.isNew;
  const mayBeCreated = [settings.osLoginServiceAccount, ...JOBS.map((job) => accountOf(job, project))];
  return mayBeCreated.includes(label) && accountExists(situation, label) === false;
}
