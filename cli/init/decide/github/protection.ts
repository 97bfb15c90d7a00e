import { type CheckResult, notChecked, ok, problem, warning } from "../../../preflight/checkResult.ts";
import type {
  Environment,
  GitHubSetup,
  ProtectionFacts,
  ReadBack,
  Repository,
  Reviewer,
} from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";
import type { Job } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import { planEnvironment } from "./environments.ts";
import { checkJobLockout, checkMergeLockout, checkTeamLockout } from "./lockout.ts";
import { planMain, requireCheckCommand } from "./mainBranch.ts";
import { isSameReviewer, type People } from "./reviewers.ts";
import { IF_ON_TEAM, NO_REVIEWERS_ON_PLAN, type Safeguard } from "./safeguard.ts";
import { describeSafeOnly } from "./safeOnly.ts";

const CHECK = "Reviews";
const OR_UNREVIEWED = "For a stack whose keys everyone who can push may read, such as dev, give --unreviewed";

/** What keeps unreviewed code away from a stack's accounts. */
export interface Protection {
  readonly actions: readonly Action[];
  readonly results: readonly CheckResult[];
  /** `init` does not require these itself, because they cannot pass until the stacks' files have been pushed. */
  readonly missingChecks?: readonly string[];
  /** Why each job must not get its account yet. An unreviewed stack has no gaps. */
  readonly gaps: Readonly<Record<Job, readonly string[]>>;
  /**
   * The jobs whose reviewers count only after a write has succeeded, because the plan is not visible. Each has that
   * write, unless `actions` already changes its environment.
   */
  readonly confirmations: Readonly<Partial<Record<Job, Action | undefined>>>;
}

/** The environments whose jobs wait for an approval. */
function approvedEnvironments({ jobs, isSafeOnly }: GitHubGoal, found: ProtectionFacts): Environment[] {
  return isSafeOnly ? [] : jobs.flatMap((job) => (job === "verify" ? [] : found[job]));
}

function allReviewers(goal: GitHubGoal, people: People, found: ProtectionFacts): Reviewer[] {
  return [...people.reviewers, ...approvedEnvironments(goal, found).flatMap(({ reviewers }) => reviewers)];
}

/** Whether the caller is the only reviewer, and so could never get a pull request approved. */
export function worksAlone(goal: GitHubGoal, people: People, found: ProtectionFacts): boolean {
  const everyone = allReviewers(goal, people, found);
  return everyone.length > 0 && everyone.every((one) => isSameReviewer(one, people.caller));
}

/** Finds out what the environments and the rules for `main` lack. */
export function planProtection(
  goal: GitHubGoal,
  people: People,
  { repository, protection: found }: ReadBack,
  teamSizes: GitHubSetup["teamSizes"] = {},
): Protection {
  const { stack, jobs, isReviewed, isSafeOnly } = goal;
  if (!found) return onFreePlan(goal);
  const { preview: previewEnvironment, up: upEnvironment, main: rules } = found;
  const used = <T>(preview: T, up: T) => [
    ...(jobs.includes("preview") ? [preview] : []),
    ...(jobs.includes("up") ? [up] : []),
  ];
  const environments = approvedEnvironments(goal, found);
  const [everyone, isAlone] = [allReviewers(goal, people, found), worksAlone(goal, people, found)];

  const needsApproval = isReviewed && !isSafeOnly;
  const reviewers = needsApproval ? people.reviewers : undefined;
  const previewRules = { reviewers, isReviewed, preventsSelfReview: false, isMainOnly: false };
  const upRules = { reviewers, isReviewed, preventsSelfReview: needsApproval && !isAlone, isMainOnly: true };
  const preview = planEnvironment(previewEnvironment, previewRules);
  const up = planEnvironment(upEnvironment, upRules);
  const main = isReviewed ? planMain(repository, found, !isAlone) : undefined;
  const safeguards: Safeguard[] = [...used(preview, up), ...(main ? [main] : [])];
  const missingChecks = goal.checks.filter((check) => !rules.checks.includes(check));
  const common = {
    missingChecks,
    actions: safeguards.flatMap(({ actions }) => actions),
    results: [
      ...safeguards.flatMap(({ results }) => results),
      ...(goal.isAudit ? warnOfMissingChecks(repository, missingChecks) : []),
    ],
  };
  if (!main) return unreviewed(goal, common);

  const ignored = (job: Job): string[] => {
    if (isSafeOnly && job === "up") return [];
    if (repository.hasReviewers === false) return ["your plan has no required reviewers"];
    // `init` does not write to an environment that no workflow uses, so nothing can confirm its reviewers.
    const isUnknown = repository.hasReviewers === undefined && !jobs.includes(job);
    return isUnknown
      ? ["no workflow needs this grant, and you cannot see whether the plan has reviewers"]
      : [];
  };
  // Until the user has chosen between reviewers and --unreviewed, no grant counts as intended.
  const undecided = environments.length > 0 && everyone.length === 0 ? [`${stack} has no reviewers`] : [];
  const lockouts = used(
    checkJobLockout(teamSizes, previewEnvironment, previewRules),
    checkJobLockout(teamSizes, upEnvironment, upRules),
  );
  return {
    ...common,
    results: [
      ...common.results,
      ...(isSafeOnly ? [describeSafeOnly(goal)] : checkReviewers(repository, environments, people)),
      ...lockouts.flat(),
      ...(isSafeOnly ? checkTeamLockout(teamSizes, people.reviewers) : []),
      ...(isAlone ? [warnAlone(goal), ...checkMergeLockout(rules)] : []),
      ...(everyone.length === 0 && environments.length === 0 && main.gaps.length > 0 ? [MAYBE_ALONE] : []),
    ],
    gaps: {
      preview: [...ignored("preview"), ...preview.gaps],
      verify: [...undecided, ...main.gaps],
      up: [...ignored("up"), ...up.gaps, ...main.gaps],
    },
    confirmations:
      repository.hasReviewers === undefined && !isSafeOnly
        ? { preview: preview.confirmation, up: up.confirmation }
        : {},
  };
}

/** Outside an audit, these commands come after `Next:`. */
function warnOfMissingChecks(repository: Repository, missing: readonly string[]): CheckResult[] {
  if (missing.length === 0) return [];
  const detail = `a pull request can be merged without these checks: ${missing.join(", ")}`;
  const commands = missing.map((check) => requireCheckCommand(repository, check));
  return [warning("Branch main", detail, `require them:\n${commands.join("\n")}`)];
}

function warnAlone({ stack, isSafeOnly }: GitHubGoal): CheckResult {
  const deploys = isSafeOnly ? `, and everyone who can merge deploys ${stack}` : "";
  return warning(
    CHECK,
    `you are the only reviewer, so init adds no rule that pull requests need an approval. Without one, everyone who can push can read this stack's keys${deploys}`,
    "when a colleague joins, give them write access, and then run init with their login as --reviewer right away",
  );
}

/** If no job waits for an approval, there is no environment whose reviewers would show this. */
const MAYBE_ALONE = warning(
  CHECK,
  "init assumes that someone else can approve your pull requests",
  "if you work alone, give --reviewer with your own login on every run. Otherwise you could no longer merge",
);

function checkReviewers(
  { hasReviewers }: Repository,
  environments: readonly Environment[],
  people: People,
): CheckResult[] {
  if (environments.length === 0) return [];
  const assumed = notChecked(
    CHECK,
    "you cannot see the plan, so init assumes GitHub Enterprise, and requires reviewers",
    IF_ON_TEAM,
  );
  const isAssumed =
    hasReviewers === undefined && environments.some(({ reviewers }) => reviewers.length === 0);
  const results = environments.flatMap(({ name, reviewers }) => {
    const names = reviewers.map((one) => one.name).join(" or ");
    if (reviewers.length === 0) {
      const fix = `give --reviewer USER or --reviewer ORG/TEAM. ${OR_UNREVIEWED}`;
      return people.reviewers.length > 0
        ? []
        : [problem(CHECK, `the environment ${name} has no reviewers`, fix)];
    }
    return hasReviewers
      ? ok(CHECK, `${name} waits for ${names}`)
      : notChecked(
          CHECK,
          `${name} lists ${names}, but GitHub ignores that without the Enterprise plan, and you cannot see the plan`,
          `have an owner of the organisation run \`gh auth refresh --scopes admin:org\`, and then this audit. Or ${IF_ON_TEAM}`,
        );
  });
  return isAssumed ? [...results, assumed] : results;
}

function onFreePlan(goal: GitHubGoal): Protection {
  const gap = "a private repository on the Free plan can protect neither main nor an environment";
  if (!goal.isReviewed) {
    const fix = "nothing, if everyone who can push may deploy this stack. Otherwise upgrade the plan";
    return unreviewed(goal, { actions: [], results: [warning(CHECK, gap, fix)] });
  }
  const fix = `upgrade the plan, or run this stack by hand. The workflows need at least Pro or Team, and ${NO_REVIEWERS_ON_PLAN}\n${OR_UNREVIEWED}`;
  const gaps = { preview: [gap], verify: [gap], up: [gap] };
  return { actions: [], results: [problem(CHECK, gap, fix)], gaps, confirmations: {} };
}

function unreviewed(
  { stack }: GitHubGoal,
  found: Pick<Protection, "actions" | "results" | "missingChecks">,
): Protection {
  const choice = ok(CHECK, `none required, so everyone who can push can read the keys of ${stack}`);
  const gaps = { preview: [], verify: [], up: [] };
  return { ...found, results: [choice, ...found.results], gaps, confirmations: {} };
}
