import { copyFileSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, extname, join, resolve } from "node:path";
import { withCleanUp } from "../../client/interruption";
import { readYaml } from "../preflight/stackFile";

const PROJECT_FILES = ["Pulumi.json", "Pulumi.yaml", "Pulumi.yml"];

/** Gives `use` a temporary copy of a stack's settings file, for Pulumi's `--config-file`. */
export function withStackFileCopy<T>(
  cwd: string,
  stack: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const original = stackFileIn(resolve(cwd), stack);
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

/** Follows Pulumi's own search, because no Pulumi command prints this path. */
function stackFileIn(directory: string, stack: string): string {
  const project = PROJECT_FILES.map((name) => join(directory, name)).find(existsSync);
  if (project) {
    const { stackConfigDir = "" } = readYaml(project);
    return join(directory, String(stackConfigDir), `Pulumi.${stack}${extname(project)}`);
  }
  if (directory === dirname(directory))
    throw new Error("no Pulumi.yaml was found; run the command in your Pulumi project, or add --cwd");
  return stackFileIn(dirname(directory), stack);
}
