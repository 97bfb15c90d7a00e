import { type CheckResult, callFailed } from "../preflight/checkResult";
import { grantedOf, hasBinding } from "../preflight/iam";
import type { Need } from "../preflight/permissions";
import type { Use } from "../preflight/policies";
import type { Login } from "../preflight/tools";

/** One change. `init` runs exactly the shell command that `--dry-run` prints. */
export interface Action {
  readonly title: string;
  readonly command: string;
  readonly needs?: Need;
  /** A role that `pulumi up` needs, and that this gives to the login. */
  readonly grants?: string;
  /** What it does that an organisation policy can forbid. */
  readonly uses?: readonly Use[];
  /** An error that only means that an earlier change has not propagated yet. */
  readonly retryOn?: RegExp | undefined;
}

/** The result of looking at one part of the setup, such as the state bucket. */
export interface Part {
  readonly actions?: readonly Action[];
  readonly results?: readonly CheckResult[];
  /** Permissions to check besides those of the actions. */
  readonly needs?: readonly Need[];
}

/** The problem that `init` cannot tell what exists, and so cannot tell what to create. */
export function lookUpFailed(check: string, error: Error, role: string): CheckResult {
  return { ...callFailed(check, error, `get ${role}, or have someone else run init`), status: "problem" };
}

/**
 * Asks a resource which of the permissions in `use` and `manage` the login has.
 *
 * Behind a proxy only gcloud gets through. The answer then comes from the resource's policy, and assumes that anyone who
 * may read the policy may also manage the resource.
 */
export async function permissionsOn(
  login: Login,
  use: Need,
  manage: readonly string[],
): Promise<{ mayUse: boolean; granted: readonly string[] }> {
  try {
    const granted = await grantedOf(login, use.on, [...use.permissions, ...manage]);
    return { mayUse: use.permissions.every((permission) => granted.includes(permission)), granted };
  } catch {
    const mayUse = await hasBinding(use.on, login.member, use.role).catch(() => undefined);
    return { mayUse: mayUse === true, granted: mayUse === undefined ? [] : manage };
  }
}
