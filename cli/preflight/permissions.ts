import { type CheckResult, callFailed, ok, problem, warning } from "./checkResult.ts";
import { type ByName, type Fact, observed } from "./fact.ts";
import { grantCommand, type IamResource } from "./iam.ts";

const CHECK = "Permissions";
const MAX_NAMED = 4;

/** Permissions that are needed on a resource, and the predefined role that has them. */
export interface Need {
  readonly on: IamResource;
  readonly role: string;
  readonly permissions: readonly string[];
  /**
   * Whether it is certain that a call will fail without them. Usually it is not: a role that is granted on a single VM or
   * account, or under a condition, does not show when the project is asked.
   */
  readonly isCertain?: boolean;
  /** A way out that needs none of them. */
  readonly alternative?: string;
}

export type PermissionTest = Pick<Need, "on" | "permissions">;

/** Reports each role that the login lacks, with the command that grants it. @param granted by each resource's label. */
export function checkPermissions(
  member: string | undefined,
  needs: readonly Need[],
  granted: ByName<readonly string[]>,
): CheckResult[] {
  return groupedBy(needs, ({ on }) => on.label).flatMap((group) => {
    const { label } = group[0].on;
    return checkResource(member, group, observed(granted[label], `Your access to ${label}`));
  });
}

function checkResource(
  member: string | undefined,
  needs: readonly [Need, ...Need[]],
  granted: Fact<readonly string[]>,
): CheckResult[] {
  const [{ on }] = needs;
  const byRole = groupedBy(needs, ({ role }) => role);
  const grant = (role: string) => grantCommand(on, member, role);
  if (granted.state !== "known") {
    const grants = byRole.map(([{ role }]) => grant(role)).join("\n");
    const fix = `if you lack these roles, ask an administrator to run:\n${grants}`;
    return [callFailed(CHECK, `on ${on.label}: ${granted.reason}`, fix)];
  }

  const isMissing = (permission: string) => !granted.value.includes(permission);
  const results = byRole.flatMap((group) => {
    const missing = permissionsIn(group).filter(isMissing);
    if (missing.length === 0) return [];
    const more = missing.length > MAX_NAMED ? ` and ${missing.length - MAX_NAMED} more` : "";
    const detail = `you lack ${missing.slice(0, MAX_NAMED).join(", ")}${more} on ${on.label}`;
    const fix = `ask an administrator to run:\n${grant(group[0].role)}`;
    const certain = group.filter(({ isCertain, permissions }) => isCertain && permissions.some(isMissing));
    if (certain.length === 0)
      return warning(CHECK, detail, `unless you have a narrower or conditional grant, ${fix}`);
    // Offer the alternative only if nothing else needs this role.
    const alternative = certain.every((need) => need.alternative) ? `\n${certain[0]?.alternative}` : "";
    return problem(CHECK, detail, fix + alternative);
  });
  return results.length > 0
    ? results
    : [ok(CHECK, `you have all ${permissionsIn(needs).length} that were tested on ${on.label}`)];
}

function permissionsIn(needs: readonly Need[]): string[] {
  return [...new Set(needs.flatMap(({ permissions }) => permissions))];
}

function groupedBy(needs: readonly Need[], keyOf: (need: Need) => string): [Need, ...Need[]][] {
  return [...Map.groupBy(needs, keyOf).values()] as [Need, ...Need[]][];
}
