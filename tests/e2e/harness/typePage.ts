import { join, resolve } from "node:path";
import execa from "execa";
import { netnsOf } from "../../../lab/hosts/names";
import type { Ran } from "./lab";

const ROOT = resolve(__dirname, "../../..");

/**
 * Runs code blocks from the docs in one shell on the operator's laptop, which pageShell.sh connects to the lab. As in a
 * terminal, a failing command does not stop the ones after it.
 *
 * @param values replace the example values: `{ BUCKET: "b" }` changes each line `BUCKET=…`.
 */
export async function typeBlocks(
  labDir: string,
  blocks: readonly string[],
  values: Readonly<Record<string, string>> = {},
  labCommand = join(ROOT, "lab/bin/lab"),
): Promise<Ran> {
  const typed = blocks
    .join("")
    .replace(/^(\w+)=.*$/gm, (line, name: string) => (name in values ? `${name}='${values[name]}'` : line));
  const { exitCode, all, stdout } = await execa("bash", ["-c", `. "${__dirname}/pageShell.sh"\n${typed}`], {
    cwd: ROOT,
    env: { LAB: labCommand, ETCD_LAB_DIR: labDir, LAB_NETNS: netnsOf(labDir), TMPDIR: labDir },
    all: true,
    reject: false,
    stdin: "ignore",
  });
  return { status: exitCode, output: all ?? "", stdout };
}

/** Like {@link typeBlocks}, but throws with the output if the last command fails. */
export async function mustType(...args: Parameters<typeof typeBlocks>): Promise<string> {
  const { status, output } = await typeBlocks(...args);
  if (status !== 0) throw new Error(`the documented commands exited with code ${status}:\n${output}`);
  return output;
}
