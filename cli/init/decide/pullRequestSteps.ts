// The commands that take a change to the repository's files into main.

import { shellQuote } from "../../../core/controller/shell.ts";

export interface PullRequestSteps {
  /** The commands that commit the change and open the pull request. */
  readonly commands: readonly string[];
  /** What to do once it may be merged. */
  readonly last: string;
}

interface Change {
  readonly branch: string;
  readonly title: string;
  /** The commands that prepare the commit on the new branch. */
  readonly beforeCommit?: readonly string[];
  readonly commitFlags?: readonly string[];
  readonly afterPush?: readonly string[];
  readonly ghFlags?: readonly string[];
}

export function pullRequestSteps(change: Change): PullRequestSteps {
  const { beforeCommit = [], commitFlags = [], afterPush = [], ghFlags = [] } = change;
  // Git refuses a branch whose name has two dots in a row, or ends in one.
  const branch = change.branch.replaceAll(".", "_");
  const title = shellQuote(change.title);
  const commands = [
    `git switch --force-create ${branch}`,
    ...beforeCommit,
    ["git commit --allow-empty --message", title, ...commitFlags].join(" "),
    // The branch of an earlier pull request may still exist.
    `git push --force-with-lease --set-upstream origin ${branch}`,
    ...afterPush,
    ["gh pr create", ...ghFlags, `--base main --head ${branch} --title ${title} --body ''`].join(" "),
  ];
  const merge = `gh pr merge ${[branch, ...ghFlags].join(" ")} && git switch main && git pull --ff-only`;
  const last = `After the checks have passed, and the pull request has been approved if that is required:\n  ${merge}`;
  return { commands, last };
}
