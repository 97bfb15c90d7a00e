import { shellQuote } from "../../core/controller/shell.ts";
import { hasBinding } from "../iamPolicy.ts";
import { type CheckResult, callFailed } from "../preflight/checkResult.ts";
import { enableCommand } from "../preflight/googleErrors.ts";
import { grantedOf, onProject, readPolicy } from "../preflight/iam.ts";
import type { Need } from "../preflight/permissions.ts";
import type { Use } from "../preflight/policies.ts";
import type { Login } from "../preflight/tools.ts";

/** One change. `init` runs exactly the shell command that `--dry-run` prints. */
export interface Action {
  readonly title: string;
  readonly command?: string;
  /** Calls an API for which gcloud has no command. `--dry-run` only names such a change. */
  readonly perform?: () => Promise<unknown>;
  readonly needs?: Need;
  /** A role that `pulumi up` needs, and that this gives to the login. */
  readonly grants?: string;
  /** What it does that an organisation policy can forbid. */
  readonly uses?: readonly Use[];
  /** An error that only means that an earlier change has not propagated yet. */
  readonly retryOn?: RegExp | undefined;
  /** How long that may take, if it is more than an IAM change needs. */
  readonly retryLimitS?: number;
  /** The way out of each error that does not name one. */
  readonly fixes?: readonly (readonly [error: RegExp, fix: string])[];
  /** Runs before each attempt, and throws if the command would not be safe now. */
  readonly before?: () => Promise<void>;
  /** Throws if the command has succeeded without having its effect. */
  readonly after?: () => Promise<void>;
  /** Whether the command is safe only once earlier ones are known to have worked. `--dry-run` does not print it. */
  readonly isEarly?: boolean;
}

/** The result of looking at one part of the setup, such as the state bucket. */
export interface Part {
  readonly actions?: readonly Action[];
  /** Changes that must wait until everything else is set up. */
  readonly lastActions?: readonly Action[];
  readonly results?: readonly CheckResult[];
  /** Whether a problem among the results stops `init` even with `--force`. */
  readonly cannotBeForced?: boolean;
  /** Permissions to check besides those of the actions. */
  readonly needs?: readonly Need[];
  /** Settings that make the stack use this part. For a stack that has resources, `init` only prints their commands. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Sentences to print at the end, above the next commands. */
  readonly notes?: readonly string[];
  /** Commands to print at the end, after `pulumi up`. */
  readonly afterUp?: readonly string[];
  /** The commands that open a pull request with the stack's files, and the step that merges it. */
  readonly pullRequest?: { readonly commands: readonly string[]; readonly last: string } | undefined;
  /** The bucket in which a stack without resources has the backups of its earlier cluster. */
  readonly earlierBackups?: string | undefined;
}

/** Adds another way out to whatever can make a part fail: its problems, a missing role, or a command that Google refuses. */
export function withAlternative<T extends Part>(part: T, alternative: string): T {
  const results = part.results?.map((result) =>
    result.status === "problem" ? { ...result, fix: `${result.fix}\n${alternative}` } : result,
  );
  const offer = (action: Action): Action => ({
    ...action,
    ...(action.needs && { needs: { ...action.needs, alternative } }),
    fixes: [...(action.fixes ?? []), [/./, alternative]],
  });
  return { ...part, results, actions: part.actions?.map(offer), lastActions: part.lastActions?.map(offer) };
}

/** Wraps a command that reads JSON from `"$FILE"`, because gcloud cannot read its files from a pipe. */
export function withJsonFile(json: object, command: string): string {
  return `FILE=$(mktemp) && printf '%s' ${shellQuote(JSON.stringify(json))} >"$FILE" && ${command} && rm "$FILE"`;
}

export function enableApis(apis: readonly string[], project: string): Action {
  return {
    title: `Enable ${apis.join(", ")}`,
    command: enableCommand(apis, project),
    needs: {
      on: onProject(project),
      role: "roles/serviceusage.serviceUsageAdmin",
      permissions: ["serviceusage.services.enable"],
      isCertain: true,
    },
  };
}

/** The problem that `init` cannot tell what exists, and so cannot tell what to create. */
export function lookUpFailed(check: string, error: Error, role: string): CheckResult {
  return { ...callFailed(check, error, `get ${role}, or have someone else run init`), status: "problem" };
}

/**
 * Asks a resource which of the permissions in `use` and `manage` the login has.
 *
 * If only gcloud can reach Google, the answer comes from the resource's policy, and assumes that anyone who may
 * read the policy may also manage the resource.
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
    const policy = await readPolicy(use.on).catch(() => undefined);
    if (!policy) return { mayUse: false, granted: [] };
    const binding = { role: use.role, member: login.member ?? "" };
    // Ignoring a conditional binding would make `init` grant the role again without the administrator's condition.
    return { mayUse: hasBinding(policy, binding, { countConditional: true }), granted: manage };
  }
}
