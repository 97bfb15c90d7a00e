import { projectOfAccount } from "../../../../core/serviceAccounts.ts";
import type { IamResource } from "../../../preflight/iam.ts";
import { resourcesIn } from "../../../preflight/roles.ts";
import { accountOf, JOBS } from "../../goal/jobs.ts";
import { accountExists } from "../serviceAccounts.ts";
import { roleScopeOf, type Situation } from "./situation.ts";

/** Whether the look-ups have shown that the resource does not exist, so that asking for its policy would tell nothing. */
export function isMissing(situation: Situation, { label }: IamResource): boolean {
  const { facts, project, settings, vmAccount } = situation;
  const on = resourcesIn(roleScopeOf(situation));
  if (label === on.stateBucket?.label) return facts.stateBucket?.state === "absent";
  if (label === on.key?.label) return facts.key?.state === "absent";
  if (label === on.backupBucket?.label) return facts.backupBucket?.bucket.state === "absent";
  if (label === on.vmAccount?.label) return !!vmAccount.isNew;
  const mayBeCreated = [settings.osLoginServiceAccount, ...JOBS.map((job) => accountOf(job, project))];
  return mayBeCreated.includes(label) && accountExists(situation, label) === false;
}

/** Whether this run creates the resource, which then starts with an empty policy. */
export function isCreatedNow(situation: Situation, on: IamResource): boolean {
  const { project, setsUpOsLogin, facts } = situation;
  const { stateBucket, key, loginAccount } = resourcesIn(roleScopeOf(situation));
  const { label } = on;
  const policy = facts.policies[label];
  if (label === stateBucket?.label || label === key?.label) return policy?.state === "absent";
  if (label !== loginAccount?.label) return isMissing(situation, on);
  // Someone who may not list the project's accounts can still administer this one, and creating it again would fail.
  const exists = accountExists(situation, label) ?? policy?.state === "known";
  return setsUpOsLogin && projectOfAccount(label) === project && !exists;
}
