import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY, TEAM } from "./state.ts";
import { projectOf, type Stack, type Workplace } from "./workplace.ts";

/** The blocks of steps 3 and 4 in github-actions.md of version 0.5.0, unchanged. */
const BLOCKS = readFileSync(join(import.meta.dirname, "setUp-0.5.0.txt"), "utf8");

export interface Choices {
  /** Step 1 does not say which of the two mechanisms to use. */
  readonly mainBy?: "ruleset" | "classic";
  /** The reviewer of prod's environments. Undefined follows "Without required reviewers". */
  readonly reviewer?: string | undefined;
  readonly isAlone?: boolean;
}

/** Like {@link setUpAsOf050}, but with the two narrower rules that the upgrade to 0.14.0 applies. */
export async function setUpByHand(
  world: Workplace,
  stacks: readonly Stack[],
  choices: Choices = { reviewer: TEAM },
): Promise<void> {
  const whilePublic =
    world.github.visibility === "public" ? " && assertion.repository_visibility == 'public'" : "";
  const narrowed = BLOCKS.replace(
    "attribute.ref/refs/heads/main",
    '"attribute.environment/verify-$STACK"',
  ).replace("== '$REPOSITORY'", (condition) => condition + whilePublic);
  await setUpAsOf050(world, stacks, choices, narrowed);
  for (const stack of stacks) delete world.github.variables[`PULUMI_BACKEND_URL_${stack.toUpperCase()}`];
}

/** Follows "Set it up once" of version 0.5.0: it pastes the blocks, and makes the clicks. 0.13.0 set up the same. */
export async function setUpAsOf050(
  world: Workplace,
  stacks: readonly Stack[],
  choices: Choices = { reviewer: TEAM },
  commands = BLOCKS,
): Promise<void> {
  const { github, google } = world;
  protectMain(world, choices);
  for (const stack of stacks) {
    const reviewers = stack === "prod" && choices.reviewer ? [choices.reviewer] : [];
    const rules = { reviewers, adminsCanBypass: reviewers.length === 0 };
    Object.assign(github.environment(`preview-${stack}`), rules);
    Object.assign(github.environment(stack), rules, {
      reviewers: [...reviewers],
      preventsSelfReview: reviewers.length > 0 && !choices.isAlone,
      branchPolicy: { protected_branches: false, custom_branch_policies: true },
      patterns: [{ id: 500, name: "main", type: "branch" }],
    });

    const project = projectOf(stack);
    const blocks = commands
      .replace("Pulumi.dev.env", `Pulumi.${stack}.env`)
      .replace("STACK=dev", `STACK=${stack}`)
      .replace("my-org/etcd-on-gce", REPOSITORY)
      // A person takes long enough to paste the next command for the pool to exist.
      .replace(/^(?=gcloud iam workload-identity-pools providers)/m, "sleep 5\n");
    const withoutEnvironments = blocks.replace(/^may_be "\$(PREVIEW|UP)".*\n/gm, "");
    await world.prepare(
      `npx --no etcd-on-gce init --stack ${stack} --project ${project} --yes`,
      stack === "prod" && !choices.reviewer ? withoutEnvironments : blocks,
    );

    const pool = `projects/${google.project(project).json.projectNumber}/locations/global/workloadIdentityPools/github`;
    const suffix = stack.toUpperCase();
    Object.assign(github.variables, {
      [`GCP_WORKLOAD_IDENTITY_PROVIDER_${suffix}`]: `${pool}/providers/github`,
      [`PULUMI_BACKEND_URL_${suffix}`]: `gs://${project}-pulumi`,
      [`GCP_PREVIEW_SERVICE_ACCOUNT_${suffix}`]: `etcd-preview@${project}.iam.gserviceaccount.com`,
      [`GCP_VERIFY_SERVICE_ACCOUNT_${suffix}`]: `etcd-verify@${project}.iam.gserviceaccount.com`,
      [`GCP_UP_SERVICE_ACCOUNT_${suffix}`]: `etcd-up@${project}.iam.gserviceaccount.com`,
    });
  }
  Object.assign(github.workflows, { "up.yml": "active", "nightly.yml": "active" });
  github.hasIssues = true;
  world.forgetChanges();
}

function protectMain({ github }: Workplace, { mainBy = "ruleset", isAlone = false }: Choices): void {
  const contexts = ["test", "preview (dev)", "preview (prod)"];
  github.hasCodeOwners = !isAlone;
  if (mainBy === "classic") {
    github.classicProtection = {
      enforce_admins: { enabled: true },
      required_status_checks: { contexts },
      required_pull_request_reviews: {
        required_approving_review_count: isAlone ? 0 : 1,
        dismiss_stale_reviews: !isAlone,
        require_code_owner_reviews: !isAlone,
        require_last_push_approval: false,
      },
    };
    return;
  }
  const parameters = {
    required_approving_review_count: isAlone ? 0 : 1,
    dismiss_stale_reviews_on_push: !isAlone,
    require_code_owner_review: !isAlone,
    require_last_push_approval: false,
  };
  github.rulesets.push({
    name: "main",
    target: "branch",
    enforcement: "active",
    bypass_actors: [],
    conditions: { ref_name: { include: ["~DEFAULT_BRANCH"], exclude: [] } },
    rules: [
      { type: "pull_request", parameters },
      {
        type: "required_status_checks",
        parameters: { required_status_checks: contexts.map((context) => ({ context })) },
      },
    ],
  });
}
