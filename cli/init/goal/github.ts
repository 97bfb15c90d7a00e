import { recordedBackend } from "../../stack/envFile.ts";
import {
  deployedIn,
  describeSharedVariables,
  LIST_FILE,
  LISTED_NAME,
  type StackList,
} from "../../workflows/stackList.ts";
import { type Backend, type BucketBackend, secretsProviderOf } from "./backend.ts";
import { JOBS, type Job } from "./jobs.ts";
import type { Checkout, LocalProject } from "./localProject.ts";

export const REPOSITORY_NAME = /^\w[\w-]*\/(?!\.\.?$)[\w.-]+$/;
const REVIEWER_NAME = /^\w[\w-]*(\/\w[\w.-]*)?$/;
export const OWN_PROJECT =
  "Give each stack its own project, state bucket and key: docs/operate/production.md#add-a-stack";
export const ANOTHER_NAME = "Give --stack another name, or deploy this stack by hand";

export interface GitHubFlags {
  readonly project: string;
  readonly github?: string;
  readonly reviewer?: readonly string[];
  readonly unreviewed?: boolean;
  readonly safeOnly?: boolean;
  readonly dryRun?: boolean;
}

/** What `--github` is to set up. */
export interface GitHubGoal {
  readonly stack: string;
  readonly project: string;
  /** `OWNER/REPO`, as it was typed. */
  readonly repository: string;
  /** The values of `--reviewer`. */
  readonly reviewers: readonly string[];
  /** False only if the user has chosen to trust everyone who can push. */
  readonly isReviewed: boolean;
  /** Whether this run changes nothing, so that whatever is exposed stays exposed. */
  readonly isAudit: boolean;
  /** The list of stacks, with this one. */
  readonly list: StackList;
  /** Whether the list's file has this stack already. */
  readonly isListed: boolean;
  /** The jobs that serve the stack, and that log in. */
  readonly jobs: readonly Job[];
  /** Whether `up` deploys only safe changes, without a preview or an approval. The plan decides: see decide/github/safeOnly.ts. */
  readonly isSafeOnly: boolean;
  /** Whether the user has said, with `--safe-only`, that the plan has no required reviewers. */
  readonly asksForSafeOnly: boolean;
  readonly checkout: Checkout;
  /** The status checks that a pull request should have to pass. */
  readonly checks: readonly string[];
}

/** Undefined without `--github`. @throws Error if a flag is invalid, or if the workflows cannot serve the stack. */
export function gitHubGoalOf(
  local: LocalProject,
  flags: GitHubFlags,
  backend: Backend,
  checkout: Checkout | undefined,
): GitHubGoal | undefined {
  const { github: repository, reviewer: reviewers = [], project } = flags;
  const { stack } = local;
  if (repository === undefined) {
    if (reviewers.length > 0 || flags.unreviewed || flags.safeOnly)
      throw new Error("--reviewer, --unreviewed and --safe-only need --github OWNER/REPO");
    return undefined;
  }
  if (!REPOSITORY_NAME.test(repository))
    throw new Error(
      `--github: got ${JSON.stringify(repository)}; write OWNER/REPO, for a repository on github.com. init cannot set up GitHub Enterprise Server`,
    );
  const invalid = reviewers.find((name) => !REVIEWER_NAME.test(name));
  if (invalid !== undefined)
    throw new Error(`--reviewer: got ${JSON.stringify(invalid)}; write a user's login, or ORG/TEAM`);

  if (!("bucket" in backend))
    throw refusal(
      `the workflows need the state in a bucket and its secrets under a KMS key, but stack ${stack} is in Pulumi Cloud or has a passphrase`,
      "Give --stack with a new name, or move the stack's state to a bucket and a KMS key first",
    );
  if (!LISTED_NAME.test(stack))
    throw refusal(
      `the stack ${stack} would be deployed in the environment of that name, but names that begin with preview- or verify- are reserved for less trusted jobs`,
      ANOTHER_NAME,
    );
  if (!checkout)
    throw refusal(
      `this repository has no ${LIST_FILE}, so it lacks this version's workflows`,
      "Copy the folder .github from a repository that this version has generated: docs/operate/first-cluster.md#2-create-your-repository",
    );
  if (checkout.list.state !== "known") throw new Error(checkout.list.reason);
  const listed = checkout.list.value;
  const isListed = listed.some((entry) => entry.stack === stack);
  const entry = { stack, deploy: true };
  // A change should fail in a stack that needs no review before it reaches one that does.
  const list = isListed ? listed : flags.unreviewed ? [entry, ...listed] : [...listed, entry];
  const shared = describeSharedVariables(list.map((one) => one.stack));
  if (shared) throw refusal(shared, ANOTHER_NAME);
  refuseSharing(local, project, backend, list);
  return {
    stack,
    project,
    repository,
    reviewers,
    isReviewed: !flags.unreviewed,
    isAudit: flags.dryRun === true,
    list,
    isListed,
    jobs: deployedIn(list).includes(stack) ? JOBS : ["verify"],
    isSafeOnly: false,
    asksForSafeOnly: flags.safeOnly === true,
    checkout,
    checks: [
      ...(checkout.hasTestWorkflow ? ["test"] : []),
      ...deployedIn(list).map((name) => `preview (${name})`),
    ],
  };
}

/** The accounts have fixed names and roles on the whole project, bucket and key, so one stack's jobs could take over another. */
function refuseSharing(
  { stack, otherStacks }: LocalProject,
  project: string,
  backend: BucketBackend,
  list: StackList,
): void {
  const { bucket } = backend;
  const inWorkflows = list.map((entry) => entry.stack);
  // A stack that is run by hand has no accounts, but its state and its key must stay out of the jobs' reach too.
  for (const name of new Set([...inWorkflows, ...Object.keys(otherStacks)])) {
    const other = otherStacks[name];
    if (!other) continue;
    if (other.state !== "known") throw new Error(other.reason);
    const { provider, envFile, secretsProvider } = other.value;
    const fix = `${OWN_PROJECT}. If ${name} is gone, delete its files, and remove it from ${LIST_FILE}`;
    if (inWorkflows.includes(name) && provider.project === project)
      throw refusal(`the stacks ${stack} and ${name} would share the accounts of ${project}`, fix);
    if (recordedBackend(envFile, String(provider.project))?.replace(/\/$/, "") === `gs://${bucket}`)
      throw refusal(`the jobs of ${stack} could read the state of ${name} in gs://${bucket}`, fix);
    if (secretsProvider === secretsProviderOf(backend))
      throw refusal(`the jobs of ${stack} could decrypt the secrets of ${name}, which has the same key`, fix);
  }
}

function refusal(reason: string, fix: string): Error {
  return new Error(`--github: ${reason}. Nothing was changed. ${fix}`);
}
