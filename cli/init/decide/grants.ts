import { type Binding, hasBinding } from "../../iamPolicy.ts";
import { notChecked, warning } from "../../preflight/checkResult.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../../preflight/googleErrors.ts";
import { grantCommand, type IamResource, onProject } from "../../preflight/iam.ts";
import type { Need } from "../../preflight/permissions.ts";
import type { Role } from "../../preflight/roles.ts";
import type { Action } from "./action.ts";
import { isCreatedNow } from "./answers/missingResources.ts";
import type { Situation } from "./answers/situation.ts";
import { permissionsOn, policyOf } from "./iamFacts.ts";
import type { Part } from "./part.ts";

/** A role that a member should have on a resource. */
export interface Grant extends Binding {
  readonly on: IamResource;
  /** What the role is for. It completes "Let them". */
  readonly why: string;
}

/** A row of the table of roles, for one member. */
export function grantOf(member: string, { on, role, why }: Role): Grant {
  return { on, role, member, why };
}

/**
 * Whether the login has the permissions in `use`, and which others it has on that resource.
 *
 * If only gcloud can reach Google, the answer comes from the resource's policy, and assumes that anyone who may
 * read the policy may also manage the resource.
 */
export function accessTo(
  { facts, access }: Situation,
  use: Need,
): { mayUse: boolean; may(permission: string): boolean } {
  const granted = permissionsOn(facts, use.on).value;
  if (granted) {
    const may = (permission: string) => granted.includes(permission);
    return { mayUse: use.permissions.every(may), may };
  }
  const policy = policyOf(facts, use.on).value;
  const binding = { role: use.role, member: access.member ?? "" };
  // Ignoring a conditional binding would make `init` grant the role again without the administrator's condition.
  return { mayUse: hasBinding(policy ?? {}, binding, { countConditional: true }), may: () => !!policy };
}

/** The bare step, for a grant whose permission has been checked already. */
function grantStep({ on, member, role, why }: Grant): Action {
  const title = `Let ${member.replace("serviceAccount:", "")} ${why}, with ${role} on ${on.label}`;
  return { title, command: grantCommand(on, member, role) };
}

/** @param isCertain see {@link Need.isCertain}. */
export function grantAction(situation: Situation, grant: Grant, isCertain = false): Action {
  const { on } = grant;
  const isNew = isCreatedNow(situation, on);
  return {
    ...grantStep(grant),
    needs: { on: isNew ? onProject(situation.project) : on, ...on.toGrant, isCertain },
    retryOn: ACCOUNT_NOT_PROPAGATED[isNew ? "justCreated" : "asMember"],
  };
}

/** Undefined if the policy cannot be read. An administrator may have added a condition, and `init` must not widen the grant. */
export function isGranted(situation: Situation, grant: Grant): boolean | undefined {
  const policy = isCreatedNow(situation, grant.on) ? {} : policyOf(situation.facts, grant.on).value;
  return policy && hasBinding(policy, grant, { countConditional: true });
}

/** Makes a grant, unless it exists. If the policy cannot be read, it only prints the command. */
export function planGrant(check: string, situation: Situation, grant: Grant): Part {
  const [action, exists] = [grantAction(situation, grant), isGranted(situation, grant)];
  if (exists !== undefined) return exists ? {} : { actions: [action] };
  const detail = `whether ${grant.member} has ${grant.role} on ${grant.on.label}`;
  const fix = `if it does not, ask an administrator to run this once init has finished:\n${action.command}`;
  return { results: [notChecked(check, detail, fix)] };
}

/** Like {@link planGrant}, but also only prints the command if this login may not make the grant. */
export function planOptionalGrant(check: string, situation: Situation, grant: Grant): Part {
  if (isGranted(situation, grant) !== false) return planGrant(check, situation, grant);
  const { on, member, role } = grant;
  const step = grantStep(grant);
  // Whoever creates a resource here may also set its policy. If Google cannot be asked, the command itself will tell.
  if (isCreatedNow(situation, on))
    return { actions: [{ ...step, retryOn: ACCOUNT_NOT_PROPAGATED.justCreated }] };
  const granted = permissionsOn(situation.facts, on).value ?? on.toGrant.permissions;
  // Waiting does not help with a person or a group that does not exist, because the user has typed its name.
  if (on.toGrant.permissions.every((permission) => granted.includes(permission)))
    return { actions: [{ ...step, retryOn: ACCOUNT_NOT_PROPAGATED.amongOtherMembers }] };
  const detail = `${member} needs ${role} on ${on.label}, and you may not grant it`;
  return { results: [warning(check, detail, `ask an administrator to run:\n${step.command}`)] };
}

/** Lets the person who runs `init` use the state's bucket or key. @param what completes "Grant MEMBER". */
export function grantToCaller(
  { access: { member } }: Situation,
  roles: readonly Role[],
  what: string,
): Action[] {
  if (!member) return [];
  return roles.map((role) => ({ ...grantStep(grantOf(member, role)), title: `Grant ${member} ${what}` }));
}
