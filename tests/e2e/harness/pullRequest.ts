import { join } from "node:path";
import { execa } from "execa";
import type { Lab } from "./lab.ts";

/** Previews the stack as the workflows do, and returns the guard's exit code and comment. */
export async function commentOnPreview(
  lab: Lab,
  { pulumiFlags = [] }: { pulumiFlags?: string[] } = {},
): Promise<[number | undefined, string]> {
  const preview = await lab.run("pulumi", "preview", "--json", "--non-interactive", ...pulumiFlags);
  const { exitCode, stdout } = await execa(join(import.meta.dirname, "../../../cli/bin.js"), ["guard"], {
    input: preview.stdout,
    reject: false,
  });
  return [exitCode, stdout];
}

/** Like {@link commentOnPreview}, for a pull request that changes these settings and is not merged. */
export async function commentOnChange(
  lab: Lab,
  settings: Record<string, string>,
  flags?: Parameters<typeof commentOnPreview>[1],
): Promise<[number | undefined, string]> {
  const deployed = lab.settings();
  await lab.set(settings);
  return commentOnPreview(lab, flags).finally(() => lab.putSettings(deployed));
}
