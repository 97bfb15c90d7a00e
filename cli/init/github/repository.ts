import { GhError, ghGet } from "../../gh.ts";
import { REPOSITORY_NAME } from "./goal.ts";

/** The part of GitHub's repository that is used here. */
interface Description {
  readonly id: number;
  readonly full_name: string;
  readonly private: boolean;
  readonly visibility?: string;
  readonly default_branch: string;
  readonly has_issues: boolean;
  readonly owner: { readonly login: string; readonly type: string };
  readonly permissions?: { readonly admin?: boolean };
}

export interface Repository {
  readonly id: number;
  /** `OWNER/REPO` as GitHub spells it today. Google compares it with a job's token exactly. */
  readonly name: string;
  /** Where its part of the API starts. */
  readonly path: string;
  readonly owner: string;
  readonly isInOrganisation: boolean;
  readonly isPublic: boolean;
  readonly hasIssues: boolean;
  /** Whether its plan can protect `main`, and limit an environment to a branch. */
  readonly hasBranchRules: boolean;
  /** Whether its plan has required reviewers. Undefined if the plan is not visible. */
  readonly hasReviewers: boolean | undefined;
}

/** A reason why `init` cannot work with a repository. */
export class Unusable extends Error {
  readonly fix: string;
  constructor(detail: string, fix: string) {
    super(detail);
    this.fix = fix;
  }
}

/** @throws Unusable or GhError */
export async function readRepository(typed: string): Promise<Repository> {
  const found = await ghGet<Description>(`repos/${typed}`);
  const { id, full_name: name, default_branch: branch } = found;
  // The name goes into the provider's condition, which is code.
  if (!REPOSITORY_NAME.test(name) || !Number.isInteger(id))
    throw new GhError(`repos/${typed}: the answer is not a repository`);
  if (!found.permissions?.admin)
    throw new Unusable(
      `you are not an administrator of ${name}, so you can neither read nor change its protection`,
      "have an administrator run init",
    );
  if (branch !== "main")
    throw new Unusable(
      `the default branch of ${name} is ${branch}, but the workflows deploy main`,
      "make main the default branch",
    );
  const path = `repos/${name}`;
  const hasBranchRules = !found.private || !(await isOnFreePlan(path));
  return {
    id,
    name,
    path,
    owner: found.owner.login,
    isInOrganisation: found.owner.type === "Organization",
    isPublic: !found.private,
    hasIssues: found.has_issues,
    hasBranchRules,
    hasReviewers: hasBranchRules && (await planHasReviewers(found)),
  };
}

async function isOnFreePlan(path: string): Promise<boolean> {
  try {
    await ghGet(`${path}/rules/branches/main`);
    return false;
  } catch (error) {
    if ((error as Error).message.includes("Upgrade to GitHub")) return true;
    throw error;
  }
}

/** A private repository needs GitHub Enterprise. Only an organisation's owners can see its plan. */
async function planHasReviewers(found: Description): Promise<boolean | undefined> {
  if (!found.private || found.visibility === "internal") return true;
  if (found.owner.type !== "Organization") return false;
  const { plan } = await ghGet<{ plan?: { name: string } }>(`orgs/${found.owner.login}`);
  if (plan?.name === "enterprise") return true;
  return plan?.name === "team" || plan?.name === "free" ? false : undefined;
}
