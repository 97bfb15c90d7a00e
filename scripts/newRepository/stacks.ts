// What an upgrade has to know about the team's stacks, from which it generates up.yml.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { readYaml } from "../../cli/preflight/stackFile.ts";
import { LIST_FILE, readStackList, type StackList } from "../../cli/workflows/stackList.ts";
import { renderUpWorkflow, UP_WORKFLOW } from "../../cli/workflows/upWorkflow.ts";
import { at, record } from "../../core/json.ts";

/** @throws Error if the repository has no list. An empty one would end the deployments and checks of its stacks. */
export function stackListOf(dir: string): StackList {
  if (existsSync(join(dir, LIST_FILE))) return readStackList(dir);
  throw new Error(
    `${dir} has no ${LIST_FILE}. Nothing was changed. Write and commit that file. It lists the stacks for which you ran \`init --github\`, in the order of their deployment, ` +
      `as in [{ "stack": "dev", "deploy": true }, { "stack": "prod", "deploy": true }]. If you do not use the workflows, write []: docs/operate/github-actions.md#the-list-of-stacks`,
  );
}

/** Whether up.yml has a job that regenerating it would delete. */
export function hasOwnJob(dir: string, list: StackList): boolean {
  const path = join(dir, UP_WORKFLOW);
  const generated = parse(renderUpWorkflow(list)).jobs;
  const isOwn = ([id, job]: [string, unknown]) => !(id in generated) && !at(job, "with", "stack");
  return existsSync(path) && Object.entries(record(readYaml(path, parse).jobs)).some(isOwn);
}
