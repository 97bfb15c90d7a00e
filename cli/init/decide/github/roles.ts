import { ACCOUNT_NOT_PROPAGATED } from "../../../preflight/googleErrors.ts";
import { type IamResource, onProject } from "../../../preflight/iam.ts";
import { type Role, rolesOf } from "../../../preflight/roles.ts";
import { accountOf, type Job } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { grantAction } from "../grants.ts";
import { bindingsOn } from "./accounts.ts";

/** The roles of a job that `--github` grants itself. Those for backups, alerts and OS Login belong to those parts. */
export function rolesOfJob(situation: Situation, job: Job): Role[] {
  const roles = rolesOf(job, roleScopeOf(situation), "project", "stateBucket", "key", "vmAccount");
  return roles.filter(({ isForAlerts }) => !isForAlerts);
}

/** Grants the roles that a job's account lacks. */
export function planRoles(situation: Situation, job: Job): Action[] {
  const { project, facts, vmAccount } = situation;
  const member = `serviceAccount:${accountOf(job, project)}`;
  const has = (on: IamResource, role: string) =>
    bindingsOn(facts, on).some((one) => one.role === role && one.member === member);
  return rolesOfJob(situation, job).flatMap(({ on, place, role }) => {
    // A role on the project also applies to its service accounts.
    if (has(on, role) || (place === "vmAccount" && has(onProject(project), role))) return [];
    return {
      ...grantAction({
        on,
        member,
        role,
        title: `Grant etcd-${job} ${role} on ${place === "key" ? "the state's key" : on.label}`,
      }),
      needs: place === "project" ? { on, ...on.toGrant, isCertain: true } : undefined,
      // An earlier run may have created the account moments ago.
      retryOn: ACCOUNT_NOT_PROPAGATED[place === "vmAccount" && vmAccount.isNew ? "justCreated" : "asMember"],
    };
  });
}
