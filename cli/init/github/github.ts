import type { Settings } from "../../../core/settings/index.ts";
import { GhError, ghAdvice } from "../../gh.ts";
import { asWarning, type CheckResult, ok, problem, problemsIn } from "../../preflight/checkResult.ts";
import { ACCOUNT_ADMIN_ROLE } from "../../preflight/iam.ts";
import { disabledApis } from "../../preflight/project.ts";
import { enableApis, lookUpFailed, type Part } from "../action.ts";
import type { VmAccount } from "../vmAccount.ts";
import { type Account, checkWiderGrant, GRANTS, inspectAccounts, strangersInProject } from "./accounts.ts";
import { protectFirst, type Step } from "./gate.ts";
import type { GitHubGoal } from "./goal.ts";
import { inspectLoginAccount } from "./loginAccount.ts";
import { inspectPool, POOL_ADMIN_ROLE, poolName } from "./pool.ts";
import { inspectProtection } from "./protection.ts";
import { inspectPullRequest } from "./pullRequest.ts";
import { readRepository, Unusable } from "./repository.ts";
import { findReviewer, readCaller } from "./reviewers.ts";
import { inspectRoles } from "./roles.ts";
import { goalOnPlan } from "./safeOnly.ts";
import { inspectVariables } from "./variables.ts";
import { inspectWorkflows } from "./workflows.ts";

const CHECK = "GitHub";
/** The APIs that exchange a job's token for an account's. */
const LOGIN_APIS = ["iamcredentials.googleapis.com", "sts.googleapis.com"];
const ROLES = `${POOL_ADMIN_ROLE}, ${ACCOUNT_ADMIN_ROLE}, roles/resourcemanager.projectIamAdmin and the admin roles of the state's bucket and key`;
const NO_LONGER_PUBLIC =
  "the repository is no longer public, and you cannot see whether its plan has required reviewers";

/** What `init` already knows about the stack. */
interface Known {
  readonly settings: Settings;
  readonly projectNumber: string | undefined;
  readonly vmAccount: VmAccount;
}

/** Finds out what the workflows lack to serve a stack, and whether a grant is exposed. What cannot be read stops `init`. */
export async function inspectGitHub(goal: GitHubGoal, known: Known): Promise<Part> {
  try {
    return await inspect(goal, known);
  } catch (error) {
    return { results: [failure(error as Error)], cannotBeForced: true };
  }
}

function failure(error: Error): CheckResult {
  if (error instanceof Unusable) return problem(CHECK, error.message, error.fix);
  if (!(error instanceof GhError)) return lookUpFailed("The workflows' accounts", error, ROLES);
  return problem(CHECK, error.message, `${ghAdvice(error)}. Then run init again`);
}

async function inspect(asked: GitHubGoal, { settings, projectNumber, vmAccount }: Known): Promise<Part> {
  const { project } = asked;
  if (!projectNumber) throw new Error(`the number of the project ${project} could not be read`);
  const [repository, caller] = await Promise.all([readRepository(asked.repository), readCaller()]);
  const goal = goalOnPlan(asked, repository);
  const { jobs } = goal;
  const people = {
    caller,
    reviewers: await Promise.all(goal.reviewers.map((one) => findReviewer(one, repository))),
  };
  const [protection, variables, workflows, pool, accounts, roles, apis, osLogin] = await Promise.all([
    inspectProtection(goal, repository, people),
    inspectVariables(goal, repository, poolName(projectNumber)),
    // A preview that does not log in still has to run, to say so.
    inspectWorkflows(asked, repository),
    inspectPool(project, repository),
    inspectAccounts(goal, poolName(projectNumber)),
    inspectRoles(goal, vmAccount),
    disabledApis(project, LOGIN_APIS),
    settings.osLoginServiceAccount && jobs.includes("up")
      ? inspectLoginAccount(settings.osLoginServiceAccount, project)
      : undefined,
  ]);

  const wanted = accounts.filter(({ job }) => jobs.includes(job));
  const granted = accounts.filter(({ grant }) => !grant);
  // An older grant comes to life with whatever it still lacks.
  const revived = granted.map(({ job }) => job);
  const steps: Step[] = [
    [apis.length > 0 ? enableApis(apis, project) : undefined, revived],
    [pool.createPool, []],
    ...wanted.map(({ create }): Step => [create, []]),
    [pool.createProvider, revived],
    ...wanted.flatMap(({ job, grant }) => roles.missing[job].map((role): Step => [role, grant ? [] : [job]])),
    ...(osLogin?.actions ?? []).map((action): Step => [action, revived.filter((job) => job === "up")]),
    ...(variables.actions ?? []).map((action): Step => [action, []]),
    [variables.removal, ["up"]],
    ...wanted.map(({ job, grant }): Step => [grant, [job]]),
    ...(workflows.actions ?? []).map((action): Step => [action, revived]),
  ];

  const strangers = [
    ...accounts.flatMap((account) => account.strangers),
    ...accounts.flatMap((one) => checkWiderGrant(goal, one, protection.gaps[one.job].length === 0)),
    ...strangersInProject(project, roles.projectBindings),
  ];
  const isTrusted = problemsIn([...protection.results, ...strangers, ...pool.results]).length === 0;
  const isRepaired = ({ job }: Account) => jobs.includes(job) && isTrusted;
  // GitHub may go on showing the reviewers that it has ignored since the repository was made private.
  const doubtsReviewers =
    pool.wasPublic && repository.hasReviewers === undefined && goal.isReviewed && !goal.isSafeOnly;
  const gapsOf = ({ job }: Account) => [
    ...protection.gaps[job],
    ...(doubtsReviewers && job !== "verify" ? [NO_LONGER_PUBLIC] : []),
  ];
  const exposed = granted.filter((account) => gapsOf(account).length > 0);
  // Requiring a check that cannot pass would block every merge.
  const canPass = (check: string) => !variables.notSetUp.some((other) => check === `preview (${other})`);
  const files = inspectPullRequest(goal, repository, protection.missingChecks?.filter(canPass) ?? []);
  return {
    ...files,
    actions: [...protectFirst(goal, repository, people, protection, steps), ...(files.actions ?? [])],
    results: [
      ok(CHECK, `logged in as ${caller.name}, an administrator of ${repository.name}`),
      ...protection.results,
      ...strangers,
      ...exposed.map((account) => exposure(goal, account, gapsOf(account), isRepaired(account))),
      // Repairing the pool can let jobs log in, so those commands follow the ones that revoke a grant.
      ...pool.results,
      ...(osLogin?.results ?? []),
      ...(variables.results ?? []),
      ...(workflows.results ?? []),
    ],
    cannotBeForced: goal.isReviewed && (!isTrusted || !exposed.every(isRepaired)),
    notes: [...notesOf(settings), ...(files.notes ?? [])],
  };
}

/** A run that is about to add the protection only warns, because a problem would keep it from doing so. */
function exposure(
  goal: GitHubGoal,
  { job, revoke }: Account,
  gaps: readonly string[],
  isRepaired: boolean,
): CheckResult {
  const detail = `jobs can log in as etcd-${job} without the protection that the keys of ${goal.stack} need: ${gaps.join("; ")}`;
  const fix = isRepaired
    ? "let init add the protection, or revoke the grant"
    : "revoke the grant until it is protected";
  const result = problem(GRANTS, detail, `${fix}:\n${revoke}`);
  return isRepaired && !goal.isAudit ? asWarning(result) : result;
}

function notesOf({ sshReach, subnetwork }: Settings): string[] {
  return [
    sshReach !== "iap" &&
      "Without sshReach iap, the jobs need your own runners: docs/operate/github-actions.md#runners",
    subnetwork !== "" &&
      "In a Shared VPC, the workflows' accounts need more roles: docs/operate/networks-and-ssh.md#roles-in-a-shared-vpc",
  ].filter((note) => note !== false);
}
