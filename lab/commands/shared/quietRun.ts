import { appendFileSync, writeFileSync } from "node:fs";
import { labPath } from "./paths.ts";
import { runPulumi } from "./pulumi.ts";

/** A finished step of a VM, or one that starts a member. */
const MILESTONE =
  /^ \S+ +\S+:(?:Instance|Command) (controller-\d+|member-\d+-bootstrap) ((?:created|updated|replaced) \(\S+\))/;
/** How much to show of a run that ends without diagnostics, as when the engine cannot start or is killed. */
const LAST_LINES = 20;

/**
 * Like {@link runPulumi}, but writes the output to a log. It shows only the main steps, and the errors of a failed run.
 *
 * @param killed is aborted if the caller kills the engine, and reports the reason itself.
 */
export async function runQuietly(argv: readonly string[], killed?: AbortSignal): Promise<number> {
  const log = labPath("start.log");
  writeFileSync(log, "");
  console.log(`  Pulumi's full output is in ${log}`);
  const lines: string[] = [];
  const status = await runPulumi([...argv, "--non-interactive", "--color=never"], (line) => {
    appendFileSync(log, `${line}\n`);
    lines.push(line);
    const [, resource, result] = MILESTONE.exec(line) ?? [];
    if (resource) console.log(`  ${resource} ${result}`);
  });
  if (status !== 0 && !killed?.aborted) {
    const diagnostics = lines.indexOf("Diagnostics:");
    console.error(`\n${lines.slice(diagnostics < 0 ? -LAST_LINES : diagnostics).join("\n")}`);
    console.error(`✗ Pulumi failed with exit code ${status}. Its full output is in ${log}`);
  }
  return status;
}
