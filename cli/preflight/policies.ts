import { type CheckResult, callFailed, notChecked, ok, problem, warning } from "./checkResult.ts";
import { type ByName, observed } from "./fact.ts";
import type { Project } from "./project.ts";

const CHECK = "Organisation policies";

/** Resource Manager's `OrgPolicy`. It has neither field if nothing is restricted. */
export interface OrgPolicy {
  readonly booleanPolicy?: { readonly enforced?: boolean };
  readonly listPolicy?: {
    readonly allValues?: "ALLOW" | "DENY";
    readonly allowedValues?: readonly string[];
    readonly deniedValues?: readonly string[];
  };
}

/** Something that is about to be done, and that a constraint can forbid. */
export interface Use {
  readonly constraint: string;
  readonly forbids: string;
  /** A function gets the values that the policy allows. */
  readonly fix: string | ((allowed: readonly string[]) => string);
  /** For a list constraint: each value that must be allowed, with all the names that a policy can give it. */
  readonly values?: readonly (readonly string[])[];
  /** Whether it is only assumed that this will be done. A policy that forbids it is then a warning. */
  readonly isGuess?: boolean;
}

/** A project that is in no organisation has no policies. @param project undefined if it could not be read. */
export function mayHavePolicies(project: Project | undefined): boolean {
  return !project || !!project.parent;
}

/** Checks each use against the project's effective policy for its constraint. */
export function checkOrganisation(
  project: Project | undefined,
  uses: readonly Use[],
  policies: ByName<OrgPolicy>,
): CheckResult[] {
  if (!mayHavePolicies(project)) return [ok(CHECK, "the project is in no organisation")];
  const constraints = Map.groupBy(uses, ({ constraint }) => constraint);
  const byPolicy = [...constraints].map(([constraint, restricted]) => {
    const policy = observed(policies[constraint], `The policy ${constraint}`);
    return policy.state === "known"
      ? restricted.flatMap((use) => checkUse(policy.value, use))
      : [callFailed(CHECK, policy.reason)];
  });
  // Without permission to read policies, every call fails with the same message.
  const results = [...new Map(byPolicy.flat().map((result) => [result.detail, result])).values()];
  return [
    ...(results.length > 0
      ? results
      : [ok(CHECK, `none of the ${constraints.size} constraints that were checked forbids the setup`)]),
    notChecked(CHECK, "managed and custom constraints, and iam.allowedPolicyMemberDomains"),
  ];
}

function checkUse(policy: OrgPolicy, { constraint, forbids, fix, values = [], isGuess }: Use): CheckResult[] {
  const allowed = (policy.listPolicy?.allowedValues ?? []).map(withoutPrefix);
  const verdicts = values.map((names) => verdictOf(policy, names));
  if (policy.booleanPolicy?.enforced || verdicts.includes("denied"))
    return [
      (isGuess ? warning : problem)(
        CHECK,
        `${constraint} forbids ${forbids}`,
        typeof fix === "string" ? fix : fix(allowed),
      ),
    ];
  return verdicts.includes("unknown")
    ? [notChecked(CHECK, `${constraint} lists folders or groups, and may forbid ${forbids}`)]
    : [];
}

/** Whether a list policy allows a value. What a folder or a value group contains is not known here. */
export function verdictOf(
  { listPolicy = {} }: OrgPolicy,
  names: readonly string[],
): "allowed" | "denied" | "unknown" {
  const { allValues, allowedValues = [], deniedValues = [] } = listPolicy;
  const matches = (entry: string) => names.includes(withoutPrefix(entry));
  const isGroup = (entry: string) => /^(in:|under:(folders|organizations)\/)/.test(entry);
  if (allValues === "DENY" || deniedValues.some(matches)) return "denied";
  if (allowedValues.length > 0 && !allowedValues.some(matches))
    return allowedValues.some(isGroup) ? "unknown" : "denied";
  return deniedValues.some(isGroup) ? "unknown" : "allowed";
}

/** A policy may write any value as `is:VALUE`. */
function withoutPrefix(entry: string): string {
  return entry.replace(/^is:/, "");
}
