import type { ByName, Fact } from "../../preflight/fact.ts";

// What GitHub shows about the repository.

export interface GitHubFacts {
  readonly repository: Repository;
  /** The user that gh is logged in as. */
  readonly caller: Reviewer;
  /** Those of `--reviewer`, as they were typed. Absent if GitHub shows no such user or team. */
  readonly reviewers: ByName<Reviewer & { readonly hasWriteAccess: boolean }>;
  /** Only read if `init` can work with the repository and the reviewers. */
  readonly setup?: GitHubSetup;
}

export interface GitHubSetup {
  /** Undefined on the Free plan, where GitHub ignores whatever a private repository still shows. */
  readonly protection: ProtectionFacts | undefined;
  /** The number of members of each team that reviews, by its slug. A team that cannot be read is left out. */
  readonly teamSizes: Readonly<Record<string, number | undefined>>;
  readonly variables: VariableFacts;
  readonly actions: {
    readonly enabled: boolean;
    readonly allowed_actions?: string;
    readonly sha_pinning_required?: boolean;
  };
  readonly workflows: readonly { readonly path: string; readonly state: string }[];
  /** Whether the stack's files and the workflows' are the same as in this clone's `origin/main`, which may be outdated. */
  readonly areFilesInMain: boolean;
}

/** What `init` reads again before a step that lets a job log in. */
export interface ReadBack {
  readonly repository: Repository;
  readonly protection: ProtectionFacts | undefined;
}

export interface ProtectionFacts {
  readonly preview: Environment;
  readonly up: Environment;
  readonly main: MainRules;
  /** These two are read if pull requests need an approval, which a workflow must then be unable to give. */
  readonly workflowPermissions?: { readonly can_approve_pull_request_reviews?: boolean };
  readonly hasValidCodeOwners?: boolean;
  /** Read if a ruleset is to be added. */
  readonly rulesetNames?: readonly string[];
}

export interface VariableFacts {
  readonly own: readonly Variable[];
  /** Those of the organisation. Absent if there is none, or if the plan lacks such variables. */
  readonly inherited: Fact<readonly Variable[]>;
  readonly byEnvironment: ByName<readonly Variable[]>;
}

export interface Variable {
  readonly name: string;
  readonly value: string;
}

export interface Reviewer {
  readonly type: "User" | "Team";
  readonly id: number;
  readonly name: string;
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
  readonly isCallerAdmin: boolean;
  readonly defaultBranch: string;
  readonly hasIssues: boolean;
  /** Whether its plan can protect `main`, and limit an environment to a branch. */
  readonly hasBranchRules: boolean;
  /** Whether its plan has required reviewers. Undefined if the plan is not visible. */
  readonly hasReviewers: boolean | undefined;
}

/** The part of GitHub's environment that is used here. */
export interface EnvironmentDescription {
  readonly name: string;
  readonly can_admins_bypass?: boolean;
  readonly deployment_branch_policy?: {
    readonly protected_branches: boolean;
    readonly custom_branch_policies: boolean;
  } | null;
  readonly protection_rules?: readonly {
    readonly type: string;
    readonly wait_timer?: number;
    readonly prevent_self_review?: boolean;
    readonly reviewers?: readonly {
      readonly type: Reviewer["type"];
      readonly reviewer: { readonly id: number; readonly login?: string; readonly slug?: string };
    }[];
  }[];
}

export interface Environment {
  readonly name: string;
  readonly path: string;
  /** Undefined if it does not exist. */
  readonly found: EnvironmentDescription | undefined;
  readonly reviewers: readonly Reviewer[];
  /** The branches and tags that may deploy. Undefined unless it has such a list. */
  readonly patterns:
    | readonly { readonly id: number; readonly name: string; readonly type?: string }[]
    | undefined;
}

/** A rule that requires pull requests, as a ruleset has it. */
export interface ReviewRule {
  readonly required_approving_review_count?: number;
  readonly dismiss_stale_reviews_on_push?: boolean;
  readonly require_last_push_approval?: boolean;
  readonly require_code_owner_review?: boolean;
}

/** What rulesets and classic protection together require of a change to `main`. */
export interface MainRules {
  /** Only the rules that nobody can bypass. */
  readonly reviews: readonly ReviewRule[];
  readonly checks: readonly string[];
}
