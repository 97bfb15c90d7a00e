import type {
  Environment,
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
  withoutAccess: string[] = [];
  isDeployed = true;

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

  /** Makes the grants and sets the variables as a run does. The pool stays to be created. */
  setUp(flags: Partial<Flags> = {}): this {
    for (const { title } of this.run(flags).actions ?? []) {
      const [, name, value = ""] = /^Set the variable (\w+) to (\S+)/.exec(title) ?? [];
      if (name) this.variables[name] = value;
    }
    return this;
  }

  audit(flags: Partial<Flags> = {}): Outcome {
    return this.plan({ ...flags, dryRun: true });
  }

  override plan(flags: Partial<Flags> = {}): Outcome {
    const list = [{ stack: "dev", deploy: this.isDeployed }];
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
      return [
        name,
        person ? known({ ...person, hasWriteAccess: !this.withoutAccess.includes(name) }) : absent(),
      ];
    });
    const own = Object.entries(this.variables).map(([name, value]) => ({ name, value }));
    const setup = {
      protection: this.repository.hasBranchRules ? this.protection : undefined,
      teamSizes: { etcd: this.teamSize },
      variables: { own, inherited: absent(), byEnvironment: {} },
      actions: { enabled: true },
      workflows: Object.values(WORKFLOW_OF).map((file) => ({
        path: `.github/workflows/${file}`,
        state: "active",
      })),
      areFilesInMain: true,
    };
    const { repository } = this;
    this.facts.github = known({
      repository,
      caller: PEOPLE.you as Reviewer,
      reviewers: Object.fromEntries(reviewers),
      setup,
    });
    return super.plan({ github: NAME, ...flags });
  }
}

/** Without reviewers, the environment does not exist. */
function environment(name: string, reviewers?: readonly Reviewer[], preventsSelfReview = false): Environment {
  const path = `${PATH}/environments/${name}`;
  if (!reviewers) return { name, path, found: undefined, reviewers: [], patterns: undefined };
  const protection_rules =
    reviewers.length > 0 ? [{ type: "required_reviewers", prevent_self_review: preventsSelfReview }] : [];
  return {
    name,
    path,
    found: { name, can_admins_bypass: false, protection_rules },
    reviewers,
    patterns: [{ id: 1, name: "main" }],
  };
}
