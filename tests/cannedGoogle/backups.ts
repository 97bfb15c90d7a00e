import { manualBlock } from "../manual/blocks.ts";
import type { Laptop } from "./laptop.ts";

/** The commands that `init` prints after `Next:`. */
export function nextCommands(output: string): string[] {
  const [, lines = ""] = /^Next:\n((?: {2}.*\n?)*)/m.exec(output) ?? [];
  return lines.split("\n").flatMap((line) => line.trim().replace(/ &&$/, "") || []);
}

/** Follows "Set it up" of backup.md for a deployed stack, and returns what its last block prints. */
export async function setUpBackups(laptop: Laptop, stack: string): Promise<string> {
  const init = manualBlock("set-up-backups").replaceAll(/\bprod\b/g, stack);
  const check = manualBlock("read-first-backup");
  const next = nextCommands(await laptop.must(`${init.trim()} --yes`));
  // `backup` logs in to a controller, and the canned Google has none.
  const commands = next.filter((command) => !command.includes("etcd-on-gce backup "));
  // The reader is still in the shell of the first block.
  await laptop.must([`source Pulumi.${stack}.env`, ...commands].join("\n"));
  return laptop.must(check);
}
