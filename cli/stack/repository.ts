import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { Target } from "../../core/toolCommand.ts";
import { findProject } from "./projectFiles.ts";

/** The exit code of `git check-ignore` for a path that is inside the repository, and is not ignored. */
const NOT_IGNORED = 1;

/** Refuses to put a secret where `git add --all` in the stack's repository would commit it. */
export function requireNotCommitted(path: string, { cwd }: Target): void {
  const dir = findProject(cwd)?.dir ?? cwd;
  const { status } = spawnSync("git", ["check-ignore", "--quiet", "--", withoutLinks(path)], { cwd: dir });
  if (status === NOT_IGNORED)
    throw new Error(
      `--output: Git would add ${path} to this stack's repository, and it would contain secrets, so nothing was written. ` +
        "Choose a path outside the repository, or one that Git ignores",
    );
}

/** Git gives no answer for a path that leads through a symbolic link. */
function withoutLinks(path: string): string {
  const absolute = resolve(path);
  return existsSync(absolute)
    ? realpathSync(absolute)
    : join(withoutLinks(dirname(absolute)), basename(absolute));
}
