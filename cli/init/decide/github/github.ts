import type { Settings } from "../../../../core/settings/index.ts";
import { asWarning, type CheckResult, ok, problem, problemsIn } from "../../../preflight/checkResult.ts";
import { type Fact, observed } from "../../../preflight/fact.ts";
import { ACCOUNT_ADMIN_ROLE, onProject, onServiceAccount } from "../../../preflight/iam.ts";
import { disabledAmong } from "../../../preflight/project.ts";
import { POOL_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import type { GitHubFacts, GitHubSetup } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";
import { accountOf, JOBS } from "../../goal/jobs.ts";
import type { Situation } from "../answers/situation.ts";
import { enableApis } from "../apis.ts";
import { letWorkflowsLogIn } from "../osLogin.ts";
import { lookUpFailed, type Part, refused } from "../part.ts";
import { type Account, bindingsOn, GRANTS, planAccounts, strangersInProject } from "./accounts.ts";
import { protectFirst, type Step } from "./gate.ts";
import { planPool, poolName } from "./pool.ts";
import { planProtection } from "./protection.ts";
import { planPullRequest } from "./pullRequest.ts";
import { peopleOf } from "./reviewers.ts";
import { planRoles, rolesOfJob } from "./roles.ts";
import { goalOnPlan } from "./safeOnly.ts";
import { checkUsable } from "./usable.ts";
import { checkSharedAccounts, checkSharedVariables, planVariables } from "./variables.ts";
import { planWorkflows } from "./workflows.ts";

const CHECK = "GitHub";
/** The APIs that exchange a job's token for an account's. */
const LOGIN_APIS = ["iamcredentials.googleapis.com", "sts.googleapis.com"];
const ROLES_TO_ASK_FOR = `${POOL_ADMIN_ROLE}, ${ACCOUNT_ADMIN_ROLE}, roles/resourcemanager.projectIamAdmin and the admin roles of the state's bucket and key`;
const NO_LONGER_PUBLIC =
  "the repository is no longer public, and you cannot see whether its plan has required reviewers";

/** Finds out what the workflows lack to serve a stack, and whether a grant is exposed. What cannot be read stops `init`. */
export function planGitHub(situation: Situation): Part {
  const { github: asked, project, facts, access } = situation;
  if (!asked) return {};
  const failed = (reason: string) =>
    refused(lookUpFailed("The workflows' accounts", reason, ROLES_TO_ASK_FOR));
  if (!access.project?.projectNumber) return failed(`the number of the project ${project} could not be read`);
  const found = observed(facts.github, "The repository");
  if (found.state !== "known")
    return refused(problem(CHECK, found.reason, `${found.advice}. Then run init again`));
  const unusable = checkUsable(asked, found.value);
  if (unusable) return refused(unusable);
  const setup = observed(found.value.setup, "The repository's setup");
  const shared =
    checkSharedAccounts(asked, setup.variables) ??
    checkSharedVariables(asked, situation.local, setup.variables);
  if (shared) return refused(shared);
  const unread = factsInGoogle(situation).find((fact) => fact?.state === "unreadable");
  if (unread) return failed(unread.reason);
  return planSetup(situation, asked, found.value, setup, poolName(access.project.projectNumber));
}

/** An exposed grant could hide behind any of these. */
function factsInGoogle(situation: Situation): (Fact<unknown> | undefined)[] {
  const { project, facts } = situation;
  const resources = JOBS.flatMap((job) => [
    onServiceAccount(accountOf(job, project), project),
    ...rolesOfJob(situation, job).map(({ on }) => on),
  ]);
  const policies = resources.map(({ label }) => facts.policies[label]);
  return [facts.accounts[project], facts.pool, facts.access.google?.apis[project], ...policies];
}

function planSetup(
  situation: Situation,
  asked: GitHubGoal,
  found: GitHubFacts,
  setup: GitHubSetup,
  poolId: string,
): Part {
  const { project, local, settings, facts } = situation;
  const { repository, caller } = found;
  const [goal, people] = [goalOnPlan(asked, repository), peopleOf(asked, found)];
  const { jobs } = goal;
  const protection = planProtection(
    goal,
    people,
    { repository, protection: setup.protection },
    setup.teamSizes,
  );
  const variables = planVariables(goal, repository, setup.variables, poolId);
  // A preview that does not log in still has to run, to say so.
  const workflows = planWorkflows(asked, repository, setup);
  const pool = planPool(situation, repository);
  const accounts = planAccounts(situation, poolId);
  const apis = disabledAmong(LOGIN_APIS, facts.access.google?.apis[project]?.value ?? []);
  const osLogin = jobs.includes("up") ? letWorkflowsLogIn(situation) : {};

  const wanted = accounts.filter(({ job }) => jobs.includes(job));
  const granted = accounts.filter(({ grant }) => !grant);
  // An older grant comes to life with whatever it still lacks.
  const revived = granted.map(({ job }) => job);
  const steps: Step[] = [
    [enableApis(apis, project)[0], revived],
    [pool.createPool, []],
    ...wanted.map(({ create }): Step => [create, []]),
    [pool.createProvider, revived],
    ...wanted.flatMap(({ job, grant }) =>
      planRoles(situation, job).map((role): Step => [role, grant ? [] : [job]]),
    ),
    ...(osLogin.actions ?? []).map((action): Step => [action, revived.filter((job) => job === "up")]),
    ...(variables.actions ?? []).map((action): Step => [action, []]),
    [variables.removal, ["up"]],
    ...wanted.map(({ job, grant }): Step => [grant, [job]]),
    ...(workflows.actions ?? []).map((action): Step => [action, revived]),
  ];

  const strangers = [
    ...accounts.flatMap((account) => account.strangers),
    ...strangersInProject(project, bindingsOn(facts, onProject(project))),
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
  const files = planPullRequest(
    goal,
    local,
    repository,
    setup,
    protection.missingChecks?.filter(canPass) ?? [],
  );
  return {
    ...files,
    actions: [...protectFirst({ goal, people, repository }, protection, steps), ...(files.actions ?? [])],
    results: [
      ok(CHECK, `logged in as ${caller.name}, an administrator of ${repository.name}`),
      ...protection.results,
      ...strangers,
      ...exposed.map((account) => exposure(goal, account, gapsOf(account), isRepaired(account))),
      // Repairing the pool can let jobs log in, so those commands follow the ones that revoke a grant.
      ...pool.results,
      ...(osLogin.results ?? []),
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
