import { join } from "node:path";
import execa from "execa";

/** What `pulumi stack WORDS…` prints, by default of the selected stack. */
export function pulumiStack(stack: string | undefined, words: readonly string[], input = ""): string {
  const args = ["stack", ...words, "--non-interactive", ...(stack === undefined ? [] : ["--stack", stack])];
  const ran = execa.sync("pulumi", args, { cwd: join(__dirname, ".."), reject: false, input });
  if (ran.exitCode === 0) return ran.stdout;
  throw new Error(`pulumi stack ${words[0]}: ${ran.stderr || "pulumi is not on the PATH"}`);
}

/** A stack's state. Keys come with it: it stays in memory. */
export function exportStack(stack: string | undefined): string {
  return pulumiStack(stack, ["export", "--show-secrets"]);
}
