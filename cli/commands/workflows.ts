import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { toolCommand } from "../../core/toolCommand.ts";
import { defineCommand } from "../command.ts";
import { out } from "../terminal.ts";
import {
  deployedIn,
  findRepository,
  LIST_FILE,
  readStackList,
  requireStackFiles,
} from "../workflows/stackList.ts";
import { isUpWorkflowCurrent, renderUpWorkflow, UP_WORKFLOW } from "../workflows/upWorkflow.ts";

export const workflows = defineCommand({
  name: "workflows",
  summary: "regenerate the workflow `up` from the list of stacks",
  description: `Writes ${UP_WORKFLOW} from ${LIST_FILE}. Run it after you edit that list, and commit both files. See docs/operate/github-actions.md#the-list-of-stacks.

Exit code: 0 done, 1 if the list is not valid, or if --check finds a difference.`,
  failureCode: 1,
  choosesBackend: true,
  flags: (line) => line.option("--check", "change nothing, and fail if the workflow does not match the list"),
  run({ cwd = ".", check }) {
    const repository = findRepository(cwd);
    if (!repository)
      throw new Error(
        `there is no .github/workflows in ${resolve(cwd)} or above it; run this in your repository`,
      );
    const list = readStackList(repository);
    requireStackFiles(repository, list);
    if (!check) writeFileSync(join(repository, UP_WORKFLOW), renderUpWorkflow(list));
    else if (!isUpWorkflowCurrent(repository, list))
      throw new Error(
        `${UP_WORKFLOW} does not match ${LIST_FILE}. Run \`${toolCommand("workflows")}\` in your repository, and commit the result`,
      );
    out(`${UP_WORKFLOW} deploys ${deployedIn(list).join(", then ") || "no stack"}.\n`);
    return 0;
  },
});
