import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execaSync } from "execa";

/** Git's hash of the checkout's files as they are now, committed or not. Ignored files do not count. */
export function sourceTree(): string {
  const directory = mkdtempSync(join(tmpdir(), "soak-index-"));
  // An index of its own leaves the user's staged changes alone. The objects go there too, because under sudo they would
  // belong to root.
  const env = { GIT_INDEX_FILE: join(directory, "index"), GIT_OBJECT_DIRECTORY: directory };
  const git = (...args: string[]): string => execaSync("git", args, { env }).stdout;
  try {
    git("add", "--all");
    return git("write-tree");
  } finally {
    rmSync(directory, { recursive: true });
  }
}
