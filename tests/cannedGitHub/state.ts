import type { Json } from "../cannedGoogle/cloud.ts";

export const ORGANISATION = "My-Org";
/** GitHub finds a repository in any case, and answers with this spelling. */
export const REPOSITORY = `${ORGANISATION}/etcd-on-gce`;
export const CALLER = "you";
export const TEAM = `${ORGANISATION}/etcd`;

/** The points on which GitHub's behaviour is not documented, or reports differ. Tests try both answers. */
const DOUBTS = {
  /** Whether a PUT of an environment keeps the fields that it leaves out. */
  keepsOmittedFields: false,
  /** Whether read access is enough for a reviewer. */
  acceptsReadingReviewers: false,
  /** Whether `can_admins_bypass` exists, although the API reference lacks it. */
  hasBypassField: true,
  /** Whether the Free plan answers 404 for a private repository's environments, as it once did. */
  hidesEnvironmentsOnFree: false,
  /** Whether workflows are listed while Actions is off. */
  listsWorkflowsWhileOff: true,
};

export interface Person {
  readonly type: "User" | "Team";
  readonly id: number;
  access: "none" | "read" | "write" | "admin";
}

export interface Environment {
  readonly name: string;
  /** Users' logins, and teams as ORG/TEAM. */
  reviewers: string[];
  preventsSelfReview: boolean;
  adminsCanBypass: boolean;
  waitMinutes: number;
  branchPolicy: { protected_branches: boolean; custom_branch_policies: boolean } | null;
  patterns: { id: number; name: string; type: string }[];
  variables: Record<string, string>;
}

/** An error response. */
export class Failure extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export const notFound = (): Failure => new Failure(404, "Not Found");

/** One repository as a new public fork has it, and the people around it. */
export class GitHubState {
  readonly doubts = { ...DOUBTS };
  readonly id = 812_345_678;
  visibility: "public" | "private" | "internal" = "public";
  ownerType: "Organization" | "User" = "Organization";
  plan: "free" | "pro" | "team" | "enterprise" = "free";
  /** Only an organisation's owners see its plan, and only with the scope `admin:org`. */
  callerOwnsOrganisation = true;
  /** A plain `gh auth login` does not ask for that scope. */
  hasAdminOrgScope = true;
  defaultBranch = "main";
  hasIssues = false;
  hasCodeOwners = false;
  /** Whether that file names an owner who does not exist or cannot write. GitHub skips such a line. */
  hasUnknownOwner = false;
  readonly people: Record<string, Person> = {
    [CALLER]: { type: "User", id: 1, access: "admin" },
    alice: { type: "User", id: 2, access: "write" },
    // Users and teams are numbered separately.
    [TEAM]: { type: "Team", id: 1, access: "write" },
  };
  /** The number of members in each team. */
  teamSize = 2;
  readonly environments: Environment[] = [];
  /** As they are posted. An organisation's ruleset also has `source_type: "Organization"`. */
  readonly rulesets: Json[] = [];
  /** The answer of `branches/main/protection`. */
  classicProtection: Json | undefined;
  readonly variables: Record<string, string> = {};
  readonly organisationVariables: Record<string, string> = {};
  actions: Json = { enabled: true, allowed_actions: "all", sha_pinning_required: false };
  workflowPermissions: Json = {
    default_workflow_permissions: "read",
    can_approve_pull_request_reviews: false,
  };
  readonly workflows: Record<string, string> = {
    "test.yml": "active",
    "preview.yml": "active",
    "up.yml": "disabled_fork",
    "nightly.yml": "disabled_fork",
  };

  get planHasBranchRules(): boolean {
    return this.visibility === "public" || this.plan !== "free";
  }

  get planHasReviewers(): boolean {
    return this.visibility === "public" || this.plan === "enterprise";
  }

  /** Names ignore case. */
  findEnvironment(name: string): Environment | undefined {
    return this.environments.find((one) => one.name.toLowerCase() === name.toLowerCase());
  }

  /** Creates a missing environment without any rule, as a workflow's job does. */
  environment(name: string): Environment {
    const created = {
      name,
      reviewers: [],
      preventsSelfReview: false,
      adminsCanBypass: true,
      waitMinutes: 0,
      branchPolicy: null,
      patterns: [],
      variables: {},
    };
    if (!this.findEnvironment(name)) this.environments.push(created);
    return this.findEnvironment(name) ?? created;
  }

  /** The rulesets that are in force on `main`. */
  activeRulesets(): Json[] {
    const coversMain = ({ include }: { include: string[] }) =>
      include.some((name) => ["refs/heads/main", "~DEFAULT_BRANCH", "~ALL"].includes(name));
    return this.rulesets.filter(
      (one) => one.enforcement === "active" && one.target === "branch" && coversMain(one.conditions.ref_name),
    );
  }
}
