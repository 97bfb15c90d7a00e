import { type Binding, hasBinding } from "../iamPolicy.ts";
import { notChecked, warning } from "../preflight/checkResult.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../preflight/googleErrors.ts";
import { grantCommand, grantedOf, type IamResource, onProject, readPolicy } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import type { Action, Part } from "./action.ts";

/** A role that a member should have on a resource. */
export interface WantedGrant extends Binding {
  readonly on: IamResource;
  /** What the role allows. It completes "Let", as in `etcd-up impersonate …`. */
  readonly purpose: string;
  /** If this run creates the resource, the project in which it does. The resource cannot be looked up yet. */
  readonly createdIn?: string | undefined;
}

export function grantAction({ on, member, role, purpose, createdIn }: WantedGrant): Action {
  return {
    title: `Let ${purpose}`,
    command: grantCommand(on, member, role),
    needs: { on: createdIn ? onProject(createdIn) : on, ...on.toGrant },
    retryOn: ACCOUNT_NOT_PROPAGATED[createdIn ? "justCreated" : "asMember"],
  };
}

/** Returns the action that makes a grant, unless it exists. If the policy cannot be read, it only prints the command. */
export async function inspectGrant(check: string, grant: WantedGrant): Promise<Part> {
  const action = grantAction(grant);
  const policy = grant.createdIn ? {} : await readPolicy(grant.on).catch(() => undefined);
  if (!policy) {
    const detail = `whether ${grant.member} has ${grant.role} on ${grant.on.label}`;
    const fix = `if it does not, ask an administrator to run this once init has finished:\n${action.command}`;
    return { results: [notChecked(check, detail, fix)] };
  }
  // An administrator may have added a condition, and `init` must not widen the grant.
  return hasBinding(policy, grant, { countConditional: true }) ? {} : { actions: [action] };
}

/** Like {@link inspectGrant}, but also only prints the command if this login may not make the grant. */
export async function inspectOptionalGrant(check: string, login: Login, grant: WantedGrant): Promise<Part> {
  const { on, member, role, createdIn } = grant;
  const part = await inspectGrant(check, grant);
  if (!part.actions) return part;
  const { needs: _, retryOn, ...action } = grantAction(grant);
  // Whoever creates a resource here may also set its policy. If Google cannot be asked, the command itself will tell.
  if (createdIn) return { actions: [{ ...action, retryOn }] };
  const granted = await grantedOf(login, on, on.toGrant.permissions).catch(() => on.toGrant.permissions);
  // Waiting does not help with a person or a group that does not exist, because the user has typed its name.
  if (granted.length > 0)
    return { actions: [{ ...action, retryOn: ACCOUNT_NOT_PROPAGATED.amongOtherMembers }] };
  const detail = `${member} needs ${role} on ${on.label}, and you may not grant it`;
  return { results: [warning(check, detail, `ask an administrator to run:\n${action.command}`)] };
}
