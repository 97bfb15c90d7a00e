import { join, resolve } from "node:path";
import { execa } from "execa";
import { netnsOf } from "../../../lab/hosts/names.ts";
import { filledIn } from "../../manual/blocks.ts";
import type { Ran } from "./lab.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const LAB = join(ROOT, "lab/bin/lab");

type Values = Readonly<Record<string, string>>;

/**
 * Runs code blocks from the docs in one shell on the operator's laptop, which pageShell.sh connects to the lab. As in a
 * terminal, a failing command does not stop the ones after it.
 *
 * @param values what the reader fills in: `{ BUCKET: "b" }` completes each line `BUCKET=`.
 */
export async function typeBlocks(
  labDir: string,
  blocks: readonly string[],
  values: Values = {},
  labCommand = LAB,
): Promise<Ran> {
  const { exitCode, all, stdout } = await execa("bash", ["-c", scriptOf(blocks, values)], {
    ...shellOptions(labDir, labCommand),
    stdin: "ignore",
  });
  return { status: exitCode ?? 1, output: all ?? "", stdout };
}

/** Like {@link typeBlocks}, but throws with the output if the last command fails. */
export async function mustType(...args: Parameters<typeof typeBlocks>): Promise<string> {
  const { status, output } = await typeBlocks(...args);
  if (status !== 0) throw new Error(`the documented commands exited with code ${status}:\n${output}`);
  return output;
}

/** Like {@link mustType}, but in a terminal. When the tool asks for confirmation, it waits for `beforeYes` and answers `y`. */
export async function mustTypeAndConfirm(
  labDir: string,
  blocks: readonly string[],
  values: Values,
  beforeYes: () => Promise<unknown>,
): Promise<string> {
  const options = shellOptions(labDir, LAB);
  const terminal = execa("script", ["--quiet", "--return", "--command", 'bash -c "$TYPED"', "/dev/null"], {
    ...options,
    env: { ...options.env, TYPED: scriptOf(blocks, values), SHELL: "/bin/sh", NO_COLOR: "1" },
  });
  let output = "";
  const asked = new Promise<boolean>((resolve) =>
    terminal.stdout?.on("data", (chunk) => {
      output += chunk;
      if (output.includes("[y/N]")) resolve(true);
    }),
  );
  if (!(await Promise.race([asked, terminal.then(() => false)])))
    throw new Error(`the documented commands did not ask for confirmation:\n${output}`);
  let answer = "n";
  try {
    await beforeYes();
    answer = "y";
  } finally {
    terminal.stdin?.write(`${answer}\n`);
  }
  const { exitCode } = await terminal;
  if (exitCode !== 0) throw new Error(`the documented commands exited with code ${exitCode}:\n${output}`);
  return output;
}

function scriptOf(blocks: readonly string[], values: Values): string {
  return `. "${import.meta.dirname}/pageShell.sh"\n${filledIn(blocks.join(""), values)}`;
}

function shellOptions(
  labDir: string,
  labCommand: string,
): { cwd: string; env: NodeJS.ProcessEnv; all: true; reject: false } {
  return {
    cwd: ROOT,
    env: { LAB: labCommand, ETCD_LAB_DIR: labDir, LAB_NETNS: netnsOf(labDir), TMPDIR: labDir },
    all: true,
    reject: false,
  };
}
