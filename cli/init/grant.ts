import { type Binding, hasBinding } from "../iamPolicy";
import { notChecked } from "../preflight/checkResult";
import { ACCOUNT_NOT_PROPAGATED } from "../preflight/googleErrors";
import { grantCommand, type IamResource, onProject, readPolicy } from "../preflight/iam";
import type { Action, Part } from "./action";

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
