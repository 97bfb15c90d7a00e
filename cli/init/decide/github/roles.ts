import { onProject } from "../../../preflight/iam.ts";
import { type Role, rolesOf } from "../../../preflight/roles.ts";
import { accountOf, type Job } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { grantAction, grantOf, isGranted } from "../grants.ts";

/** The roles of a job that `--github` grants itself. Those for backups, alerts and OS Login belong to those parts. */
export function rolesOfJob(situation: Situation, job: Job): Role[] {
  const roles = rolesOf(job, roleScopeOf(situation), "project", "stateBucket", "key", "vmAccount");
  return roles.filter(({ isForAlerts }) => !isForAlerts);
}

/** Grants the roles that a job's account lacks. */
export function planRoles(situation: Situation, job: Job): Action[] {
  const { project } = situation;
  const member = `serviceAccount:${accountOf(job, project)}`;
  return rolesOfJob(situation, job).flatMap((role) => {
    const grant = grantOf(member, role);
    const { place } = role;
    // A role on the project also applies to its service accounts.
    const isInherited = place === "vmAccount" && isGranted(situation, { ...grant, on: onProject(project) });
    if (isGranted(situation, grant) || isInherited) return [];
    const action = grantAction(situation, grant, true);
    return place === "project" ? action : { ...action, needs: undefined };
  });
}
