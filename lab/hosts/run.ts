import { execa } from "execa";

const TIMEOUT_MS = 60_000;

/** Runs a program with a time limit. @throws Error with the program's output if it fails. */
export async function run(
  program: string,
  args: readonly string[],
  options: { input?: string } = {},
): Promise<string> {
  const { stdout } = await execa(program, [...args], { timeout: TIMEOUT_MS, ...options });
  return stdout;
}

/** Like {@link run}, but returns false instead of throwing. */
export async function attempt(program: string, args: readonly string[]): Promise<boolean> {
  const { failed } = await execa(program, [...args], { timeout: TIMEOUT_MS, reject: false });
  return !failed;
}
