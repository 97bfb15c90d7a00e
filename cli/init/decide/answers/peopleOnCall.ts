import { bindingsIn } from "../../../iamPolicy.ts";
import { type IamResource, onBucket, onProject, onServiceAccount } from "../../../preflight/iam.ts";
import { ACT_AS_ROLE, COMPUTE_ADMIN_ROLE, STORAGE_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import { hasLine } from "../../goal/localProject.ts";
import { policyOf } from "../grants.ts";
import type { Situation } from "./situation.ts";

const PEOPLE = /^(group|user):/;

/** Who is on call: the member that `--on-call` names, and then those who are on call already, if this run concerns them. */
export function peopleOnCall(situation: Situation): string[] {
  const { onCall } = situation;
  const earlier = looksForPeopleOnCall(situation) ? alreadyOnCall(situation) : [];
  return [...new Set([...(onCall ? [onCall] : []), ...earlier])];
}

/** A run that adds a bucket or an account for OS Login must not leave them without the means to restore or to log in. */
export function looksForPeopleOnCall({ local, backups, backupChoice, setsUpOsLogin }: Situation): boolean {
  return !!backups || (!!backupChoice.bucket && !hasLine(local, "backupBucket")) || setsUpOsLogin;
}

/** Their roles are the only record of who is on call. Someone counts only if the bucket's policy trusts them too. */
function alreadyOnCall({ project, settings, facts, vmAccount }: Situation): string[] {
  if (!vmAccount.address) return [];
  const holders = (on: IamResource, wanted: string) =>
    bindingsIn(policyOf(facts, on).value ?? {}, { countConditional: false }).flatMap(({ role, member }) =>
      role === wanted && PEOPLE.test(member) ? member : [],
    );
  const mayDeploy = holders(onProject(project), COMPUTE_ADMIN_ROLE);
  const mayRestore = settings.backupBucket
    ? holders(onBucket(settings.backupBucket), STORAGE_ADMIN_ROLE)
    : undefined;
  return holders(onServiceAccount(vmAccount.address, project), ACT_AS_ROLE).filter(
    (member) => mayDeploy.includes(member) && (mayRestore?.includes(member) ?? true),
  );
}
