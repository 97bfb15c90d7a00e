import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { confirm, progress } from "../terminal.ts";
import { describeCopy } from "./decide/stack/copy.ts";
import { type Copy, type CopyFlags, copyOf, oldStackOf } from "./goal/copy.ts";
import type { LocalProject } from "./goal/localProject.ts";
import { readStackTexts } from "./observe/files.ts";

/**
 * Writes the new stack's file. This comes before every check, so that whatever stops `init` later can be fixed in that
 * file. A dry run writes nothing.
 *
 * @throws Error if the user has to change the file first.
 */
export async function copyStack(
  local: LocalProject,
  options: CopyFlags & { readonly dryRun?: boolean; readonly yes?: boolean },
): Promise<Copy> {
  const { from, dryRun } = options;
  // The name is checked before it becomes part of a path.
  oldStackOf(local, options);
  const copy = copyOf(local, options, readStackTexts(local, from));
  const { path, file, obstacles } = copy;
  if (file && !dryRun) {
    if (copy.replacesSettings)
      await confirm(`Replace the settings in ${path} with those of ${from}?`, options);
    writeFileSync(resolve(local.dir, path), file.text);
  }
  const copied = `${dryRun ? "Would write" : "Wrote"} ${path} with the settings of ${from}.`;
  const kept = `${path} names its project already, so it is not copied again.`;
  progress(file ? [copied, ...describeCopy(local, copy)].join("\n  ") : kept);
  if (obstacles.length > 0) {
    const first = file && dryRun ? "Run init without --dry-run to write the file. Then change" : "Change";
    const list = obstacles.map((obstacle) => `  - ${obstacle}\n`).join("");
    throw new Error(
      `these settings are for the region of ${from}:\n${list}${first} them in ${path}, and run init again.`,
    );
  }
  return copy;
}
