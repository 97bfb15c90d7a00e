import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import execa from "execa";

/** Git's hash of the checkout's files as they are now, committed or not. Ignored files do not count. */
export function sourceTree(): string {
  const directory = mkdtempSync(join(tmpdir(), "soak-index-"));
  // An index of its own leaves the user's staged changes alone.
  const git = (...args: string[]): string =>
    execa.sync("git", args, { env: { GIT_INDEX_FILE: join(directory, "index") } }).stdout;
  try {
    git("add", "--all");
    return git("write-tree");
  } finally {
    rmSync(directory, { recursive: true });
  }
}
