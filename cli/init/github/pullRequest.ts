// The changes to the repository's files that make the workflows deploy or check a stack, and the way to get them into main.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { shellQuote } from "../../../core/controller/shell.ts";
import { findProject } from "../../stack/projectFiles.ts";
import { LIST_FILE, renderStackList } from "../../workflows/stackList.ts";
import { isUpWorkflowCurrent, renderUpWorkflow, UP_WORKFLOW } from "../../workflows/upWorkflow.ts";
import type { Action, Part } from "../action.ts";
import type { GitHubGoal } from "./goal.ts";
import { requireCheckCommand } from "./mainBranch.ts";
import type { Repository } from "./repository.ts";

const CODEOWNERS = ".github/CODEOWNERS";

/** @param missingChecks the status checks that main does not require yet. */
export function inspectPullRequest(
  goal: GitHubGoal,
  repository: Repository,
  missingChecks: readonly string[],
): Part {
  const { stack, dir, root, reviewers } = goal;
  const actions = listActions(goal);
  const inProject = (path: string) => shellQuote(relative(dir, join(root, path)));
  const lacksOwners =
    goal.isReviewed &&
    !["", ".github", "docs"].some((folder) => existsSync(join(root, folder, "CODEOWNERS")));
  const namesOwners = lacksOwners && reviewers.length > 0;
  const project = findProject(dir);
  const files = [
    ...(project
      ? [project.stackFile(stack), project.envFile(stack)].map((path) => relative(root, path))
      : []),
    ...[LIST_FILE, UP_WORKFLOW, ...(namesOwners ? [CODEOWNERS] : [])],
  ];
  const requireChecks = missingChecks.map((check) => requireCheckCommand(repository, check));
  const notes = [
    lacksOwners &&
      !namesOwners &&
      `Name the reviewers in ${CODEOWNERS}, with a line such as: * @${repository.owner}/TEAM`,
    missingChecks.length > 0 &&
      `The \`gh api\` commands below require ${missingChecks.join(" and ")} on main, which then takes no direct pushes.`,
  ].filter((note) => note !== false);
  if (actions.length === 0 && !namesOwners && areInMain(root, files))
    return { notes, afterUp: requireChecks };

  const [branch, title] = [`workflows-${stack}`, shellQuote(`Set up the workflows for ${stack}`)];
  const owners = shellQuote(`* ${reviewers.map((name) => `@${name}`).join(" ")}`);
  const repo = `--repo ${repository.name}`;
  const commands = [
    `git switch --force-create ${branch}`,
    ...(namesOwners ? [`echo ${owners} >${inProject(CODEOWNERS)}`] : []),
    // The user's own ignore file may have `*.env`.
    `git add --force ${files.map(inProject).join(" ")}`,
    `git commit --allow-empty --message ${title}`,
    // The branch of an earlier pull request may still exist.
    `git push --force-with-lease --set-upstream origin ${branch}`,
    ...requireChecks,
    `gh pr create ${repo} --base main --head ${branch} --title ${title} --body ''`,
  ];
  const merge = `gh pr merge ${branch} ${repo} && git switch main && git pull --ff-only`;
  const last = `After the checks have passed, and the pull request has been approved if that is required:\n  ${merge}`;
  return { actions, notes, pullRequest: { commands, last } };
}

function listActions({ stack, root, list, isListed }: GitHubGoal): Action[] {
  const write = (path: string, text: string) =>
    `printf '%s' ${shellQuote(text)} >${shellQuote(join(root, path))}`;
  const actions: (Action | false)[] = [
    !isListed && {
      title: `Add ${stack} to ${LIST_FILE}, which then has the stacks in this order: ${list.map((entry) => entry.stack).join(", ")}`,
      command: write(LIST_FILE, renderStackList(list)),
    },
    !isUpWorkflowCurrent(root, list) && {
      title: `Generate ${UP_WORKFLOW} from that list of stacks`,
      command: write(UP_WORKFLOW, renderUpWorkflow(list)),
    },
  ];
  return actions.filter((action) => action !== false);
}

/** Compares with this clone's `origin/main`, which may be outdated. */
function areInMain(root: string, files: readonly string[]): boolean {
  const succeeds = (...args: string[]) => spawnSync("git", args, { cwd: root }).status === 0;
  return (
    succeeds("ls-files", "--error-unmatch", "--", ...files) &&
    succeeds("diff", "--quiet", "origin/main", "--", ...files)
  );
}
