import { copyFileSync, lstatSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { withCleanUp } from "../../client/interruption.ts";

/**
 * Writes files that only the user can read. If one cannot be written, the directory keeps the files that it had, because
 * a new certificate does not work with an old key.
 *
 * @param files the contents, by file name.
 */
export async function writePrivateFiles(
  directory: string,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // A rename only works within one file system, so the files are prepared inside the directory.
    const staging = mkdtempSync(join(directory, ".etcd-credentials-"));
    // Node.js handles a signal only after synchronous code has returned, so Ctrl-C cannot come between two renames.
    await withCleanUp(
      () => rmSync(staging, { recursive: true, force: true }),
      async () => replaceFiles(directory, staging, files),
    );
  } catch (error) {
    throw new Error(`--output: cannot write the files to ${directory}: ${(error as Error).message}`);
  }
}

function replaceFiles(directory: string, staging: string, files: Readonly<Record<string, string>>): void {
  const prepared = Object.entries(files).map(([name, content]) => {
    const [path, newFile] = [join(directory, name), join(staging, name)];
    const existing = lstatSync(path, { throwIfNoEntry: false });
    if (existing && !existing.isFile())
      throw new Error(`${path} is not a regular file; remove it, or choose another directory`);
    const oldCopy = existing && `${newFile}.old`;
    if (oldCopy) copyFileSync(path, oldCopy);
    writeFileSync(newFile, content, { mode: 0o600 });
    return { path, newFile, oldCopy };
  });
  const replaced: typeof prepared = [];
  try {
    for (const file of prepared) {
      renameSync(file.newFile, file.path);
      replaced.push(file);
    }
  } catch (error) {
    for (const { path, oldCopy } of replaced) {
      if (oldCopy) renameSync(oldCopy, path);
      else rmSync(path);
    }
    throw error;
  }
}
