import { join } from "node:path";
import { envFileFor } from "../../cli/init/decide/stack/envFile.ts";
import type { ListedStack } from "../../cli/init/goal/backend.ts";
import { goalOf } from "../../cli/init/goal/goal.ts";
import { readLocalProject } from "../../cli/init/observe/files.ts";

const local = readLocalProject(join(import.meta.dirname, "../.."), "new");

/** The text of a stack's env file after `init`. The stack has a KMS key unless `ownStack` is given. */
export function envFileAfterInit(project: string, envFile = "", ownStack?: ListedStack): string {
  return envFileFor(goalOf({ ...local, envFile }, { project }, { ownStack }));
}
