// The changes to the repository's files that make the workflows deploy or check a stack, and the way to get them into main.

import { join, relative } from "node:path";
import { shellQuote } from "../../../../core/controller/shell.ts";
import { LIST_FILE, renderStackList } from "../../../workflows/stackList.ts";
import { renderUpWorkflow, UP_WORKFLOW } from "../../../workflows/upWorkflow.ts";
import type { GitHubSetup, Repository } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";
import type { LocalProject } from "../../goal/localProject.ts";
import type { Action } from "../action.ts";
import type { Part } from "../part.ts";
import { pullRequestSteps } from "../pullRequestSteps.ts";
import { requireCheckCommand } from "./mainBranch.ts";

const CODEOWNERS = ".github/CODEOWNERS";

/** @param missingChecks the status checks that main does not require yet. */
export function planPullRequest(
  goal: GitHubGoal,
  { dir }: LocalProject,
  repository: Repository,
  { areFilesInMain }: GitHubSetup,
  missingChecks: readonly string[],
): Part {
  const { stack, reviewers } = goal;
  const { root, stackFiles, hasCodeOwners } = goal.checkout;
  const actions = listActions(goal);
  const inProject = (path: string) => shellQuote(relative(dir, join(root, path)));
  const lacksOwners = goal.isReviewed && !hasCodeOwners;
  const namesOwners = lacksOwners && reviewers.length > 0;
  const files = [...stackFiles, LIST_FILE, UP_WORKFLOW, ...(namesOwners ? [CODEOWNERS] : [])];
  const requireChecks = missingChecks.map((check) => requireCheckCommand(repository, check));
  const notes = [
    lacksOwners &&
      !namesOwners &&
      `Name the reviewers in ${CODEOWNERS}, with a line such as: * @${repository.owner}/TEAM`,
    missingChecks.length > 0 &&
      `The \`gh api\` commands below require ${missingChecks.join(" and ")} on main, which then takes no direct pushes.`,
  ].filter((note) => note !== false);
  if (actions.length === 0 && !namesOwners && areFilesInMain) return { notes, afterUp: requireChecks };

  const owners = shellQuote(`* ${reviewers.map((name) => `@${name}`).join(" ")}`);
  const pullRequest = pullRequestSteps({
    branch: `workflows-${stack}`,
    title: `Set up the workflows for ${stack}`,
    beforeCommit: [
      ...(namesOwners ? [`echo ${owners} >${inProject(CODEOWNERS)}`] : []),
      // The user's own ignore file may have `*.env`.
      `git add --force ${files.map(inProject).join(" ")}`,
    ],
    afterPush: requireChecks,
    ghFlags: [`--repo ${repository.name}`],
  });
  return { actions, notes, pullRequest };
}

function listActions({ stack, checkout: { root, upWorkflow }, list, isListed }: GitHubGoal): Action[] {
  const write = (path: string, text: string) =>
    `printf '%s' ${shellQuote(text)} >${shellQuote(join(root, path))}`;
  const actions: (Action | false)[] = [
    !isListed && {
      title: `Add ${stack} to ${LIST_FILE}, which then has the stacks in this order: ${list.map((entry) => entry.stack).join(", ")}`,
      command: write(LIST_FILE, renderStackList(list)),
    },
    upWorkflow !== renderUpWorkflow(list) && {
      title: `Generate ${UP_WORKFLOW} from that list of stacks`,
      command: write(UP_WORKFLOW, renderUpWorkflow(list)),
    },
  ];
  return actions.filter((action) => action !== false);
}
