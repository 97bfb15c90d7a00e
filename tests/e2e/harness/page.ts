import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab";

/** Returns the shell blocks below a heading, verbatim. @param page a file in docs/operate. */
export function blocksBelow(page: string, heading: string): string[] {
  const text = readFileSync(join(__dirname, "../../../docs/operate", page), "utf8");
  const section = text.split(/^## /m).find((part) => part.startsWith(`${heading}\n`)) ?? "";
  const blocks = [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = ""]) => block);
  if (blocks.length === 0) throw new Error(`no commands below ${heading} of ${page}`);
  return blocks;
}

/** A block's commands, one per line, without those that find the state, project or zone: the lab has its own. */
export function commandsOf(block: string): string[] {
  return block
    .trim()
    .split("\n")
    .map((line) => line.trim().replace(/ &&$/, ""))
    .filter((line) => !/^(source |export |ZONE=)/.test(line));
}

/** Runs a block's Pulumi and VM commands against the lab's stack. */
export async function runBlock(lab: Lab, block: string): Promise<void> {
  for (const line of commandsOf(block)) {
    const [program = "", ...args] = line
      .replaceAll("'", "")
      .replace(/ --stack \w+/, "")
      .split(" ");
    const [, , , host = ""] = args;
    if (program === "pulumi" && args[0] === "up") await lab.mustUp({}, ...args.slice(1));
    else if (program === "pulumi") await lab.must("pulumi", ...args);
    else if (line.startsWith("gcloud compute instances reset ")) await lab.must("reset", host);
    else throw new Error(`the lab does not support this command: ${line}`);
  }
}
