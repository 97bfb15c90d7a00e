import { copyFileSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { withCleanUp } from "../../client/interruption.ts";
import { findProject } from "../stack/projectFiles.ts";

/** Gives `use` a temporary copy of a stack's settings file, for Pulumi's `--config-file`. */
export function withStackFileCopy<T>(
  cwd: string,
  stack: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const original = findProject(cwd)?.stackFile(stack);
  if (!original)
    throw new Error("no Pulumi.yaml was found; run the command in your Pulumi project, or add --cwd");
  const folder = mkdtempSync(join(tmpdir(), "etcd-stack-file-"));
  const copy = join(folder, basename(original));
  return withCleanUp(
    () => rmSync(folder, { recursive: true, force: true }),
    async () => {
      // A stack without any settings has no file.
      if (existsSync(original)) copyFileSync(original, copy);
      return use(copy);
    },
  );
}
