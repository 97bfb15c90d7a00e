import { execa } from "execa";

/** Without `killDescendants`, a child of the killed program could keep its output open, and so outlast the limit. */
const TIME_LIMIT = { timeout: 60_000, killDescendants: true };

/** Runs a program with a time limit. @throws Error with the program's output if it fails. */
export async function run(
  program: string,
  args: readonly string[],
  options: { input?: string } = {},
): Promise<string> {
  const { stdout } = await execa(program, [...args], { ...TIME_LIMIT, ...options });
  return stdout;
}

/** Like {@link run}, but returns false instead of throwing. */
export async function attempt(program: string, args: readonly string[]): Promise<boolean> {
  const { failed } = await execa(program, [...args], { ...TIME_LIMIT, reject: false });
  return !failed;
}
