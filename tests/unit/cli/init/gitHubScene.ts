import type { Provider } from "../../../../cli/init/facts/facts.ts";
import type {
  Environment,
  GitHubSetup,
  ProtectionFacts,
  Repository,
  Reviewer,
} from "../../../../cli/init/facts/github.ts";
import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { WORKFLOW_OF } from "../../../../cli/init/goal/jobs.ts";
import { absent, known } from "../../../../cli/preflight/fact.ts";
import { renderUpWorkflow } from "../../../../cli/workflows/upWorkflow.ts";
import type { Outcome } from "./outcome.ts";
import { Scene } from "./scene.ts";

const NAME = "My-Org/etcd-on-gce";
const PATH = `repos/${NAME}`;
export const TEAM = "My-Org/etcd";
export const POOL = "projects/1/locations/global/workloadIdentityPools/github";
const PEOPLE: Readonly<Record<string, Reviewer>> = {
  you: { type: "User", id: 1, name: "you" },
  alice: { type: "User", id: 2, name: "alice" },
  [TEAM]: { type: "Team", id: 1, name: TEAM },
};

/** What each plan allows a private repository. Only an owner of the organisation can see the plan. */
const PLANS = {
  free: { hasBranchRules: false, hasReviewers: false },
  team: { hasBranchRules: true, hasReviewers: false },
  enterprise: { hasBranchRules: true, hasReviewers: true },
  hidden: { hasBranchRules: true, hasReviewers: undefined },
};

/** A scene with a public repository that has the workflows, and no protection. */
export class GitHubScene extends Scene {
  repository: Repository = {
    ...{ id: 1, name: NAME, path: PATH, owner: "My-Org", isInOrganisation: true, isPublic: true },
    ...{ isCallerAdmin: true, defaultBranch: "main", hasIssues: true, ...PLANS.enterprise },
  };
  protection: ProtectionFacts = {
    preview: environment("preview-dev"),
    up: environment("dev"),
    main: { reviews: [], checks: [] },
    workflowPermissions: { can_approve_pull_request_reviews: false },
    rulesetNames: [],
  };
  variables: Record<string, string> = {};
  teamSize = 3;
  actions: GitHubSetup["actions"] = { enabled: true, allowed_actions: "all" };
  /** The state of each workflow that GitHub lists, by its file. */
  workflows = Object.fromEntries(Object.values(WORKFLOW_OF).map((file) => [file, "active"]));
  isDeployed = true;
  hasGitHubFlag = true;
  /** The stacks that the workflows deploy besides this one. */
  alsoDeployed: string[] = [];

  makePrivate(plan: keyof typeof PLANS): this {
    this.repository = { ...this.repository, isPublic: false, ...PLANS[plan] };
    return this;
  }

  /** Gives both environments these reviewers, and protects main. */
  protect(names: readonly string[], approvals = 1): this {
    const reviewers = names.flatMap((name) => PEOPLE[name] ?? []);
    const rule = { required_approving_review_count: approvals, dismiss_stale_reviews_on_push: approvals > 0 };
    this.protection = {
      ...this.protection,
      preview: environment("preview-dev", reviewers),
      up: environment("dev", reviewers, approvals > 0),
      main: { reviews: [rule], checks: ["preview (dev)"] },
    };
    return this;
  }

  /** Makes the grants, sets the variables and creates the pool, as a run does. */
  async setUp(flags: Partial<Flags> = {}): Promise<this> {
    for (const { title, command = "" } of (await this.run(flags)).actions ?? []) {
      const [, name, value = ""] = /^Set the variable (\w+) to (\S+)/.exec(title) ?? [];
      if (name) this.variables[name] = value;
      if (command.includes("create-oidc")) this.oidcProvider = providerCreatedBy(command);
    }
    return this;
  }

  async audit(flags: Partial<Flags> = {}): Promise<Outcome> {
    return this.plan({ ...flags, dryRun: true });
  }

  override async plan(flags: Partial<Flags> = {}): Promise<Outcome> {
    if (!this.hasGitHubFlag) return super.plan(flags);
    const list = [
      { stack: "dev", deploy: this.isDeployed },
      ...this.alsoDeployed.map((stack) => ({ stack, deploy: true })),
    ];
    const upWorkflow = renderUpWorkflow(list);
    this.checkout = {
      root: "/fork",
      list: known(list),
      upWorkflow,
      hasTestWorkflow: false,
      hasCodeOwners: true,
      stackFiles: [],
    };
    const reviewers = (flags.reviewer ?? []).map((name) => {
      const person = PEOPLE[name];
      return [name, person ? known({ ...person, hasWriteAccess: true }) : absent()];
    });
    const own = Object.entries(this.variables).map(([name, value]) => ({ name, value }));
    const setup = {
      protection: this.observedProtection(),
      teamSizes: { etcd: this.teamSize },
      variables: { own, inherited: absent(), byEnvironment: {} },
      actions: this.actions,
      workflows: Object.entries(this.workflows).map(([file, state]) => ({
        path: `.github/workflows/${file}`,
        state,
      })),
      areFilesInMain: true,
    };
    const { repository } = this;
    this.github = known({
      repository,
      caller: PEOPLE.you as Reviewer,
      reviewers: Object.fromEntries(reviewers),
      setup,
    });
    return super.plan({ github: NAME, ...flags });
  }

  /** The observer leaves out the rules that the plan ignores. */
  private observedProtection(): ProtectionFacts | undefined {
    const { protection, repository } = this;
    if (!repository.hasBranchRules) return undefined;
    if (repository.hasReviewers !== false) return protection;
    const withoutRules = ({ found, ...rest }: Environment): Environment => ({
      ...rest,
      found: found && { name: found.name, deployment_branch_policy: found.deployment_branch_policy ?? null },
      reviewers: [],
    });
    return { ...protection, preview: withoutRules(protection.preview), up: withoutRules(protection.up) };
  }
}

function providerCreatedBy(command: string): Provider {
  const flag = (name: string) => new RegExp(`--${name}="(.*?)"`).exec(command)?.[1] ?? "";
  const pairs = flag("attribute-mapping")
    .split(",")
    .map((pair) => pair.split(/=(.*)/, 2));
  return {
    name: `${POOL}/providers/github`,
    state: "ACTIVE",
    attributeMapping: Object.fromEntries(pairs),
    attributeCondition: flag("attribute-condition"),
    oidc: { issuerUri: "https://token.actions.githubusercontent.com" },
  };
}

/** Without reviewers, the environment does not exist. */
function environment(name: string, reviewers?: readonly Reviewer[], preventsSelfReview = false): Environment {
  const path = `${PATH}/environments/${name}`;
  if (!reviewers) return { name, path, found: undefined, reviewers: [], patterns: undefined };
  const protection_rules =
    reviewers.length > 0 ? [{ type: "required_reviewers", prevent_self_review: preventsSelfReview }] : [];
  const deployment_branch_policy =
    name === "dev" ? { protected_branches: false, custom_branch_policies: true } : null;
  return {
    name,
    path,
    found: { name, can_admins_bypass: false, protection_rules, deployment_branch_policy },
    reviewers,
    patterns: deployment_branch_policy ? [{ id: 1, name: "main", type: "branch" }] : undefined,
  };
}

/** The jobs that the plan lets log in. */
export const admitted = ({ text }: Outcome) => text.match(/(?<=log in as etcd-)\w+$/gm);
/** The steps that change something on GitHub. */
export const onGitHub = ({ commands }: Outcome) => commands.filter((command) => command.includes("gh api"));
/** The bodies of the plan's requests to this path in the repository. */
export const sentTo = (outcome: Outcome, path: string): unknown[] =>
  onGitHub(outcome).flatMap((command) =>
    command.split(" ").includes(`${PATH}/${path}`) ? JSON.parse(/\{.*\}/.exec(command)?.[0] ?? "{}") : [],
  );
