import { zoneOf } from "./cluster.ts";
import type { Lab } from "./lab.ts";

/** A line that gives a variable a constant value, such as `CLUSTER=etcd`. */
const CONSTANT = /^(\w+)=([\w.-]*)$/gm;
/** The line that stops a block unless the reader has filled in its variables. */
const REQUIRED = /^: .*$/m;

/**
 * A block's commands, one per line, with the values of the block's constants in place of their variables. Those that
 * find the state, project or zone are left out, because the lab has its own.
 */
export function commandsOf(block: string): string[] {
  const constants = new Map([...block.matchAll(CONSTANT)].map(([, name, value]) => [name, value]));
  for (const [, name] of (REQUIRED.exec(block)?.[0] ?? "").matchAll(/\$\{(\w+):\?\}/g))
    if (!constants.get(name)) throw new Error(`the block stops, because ${name} is not filled in`);
  return block
    .replace(REQUIRED, "")
    .replace(CONSTANT, "")
    .replace(/\$\{(\w+)\}|\$(\w+)/g, (variable, braced, bare) => constants.get(braced ?? bare) ?? variable)
    .replace(/ \\\n */g, " ")
    .split("\n")
    .map((line) => line.trim().replace(/ &&$/, ""))
    .filter((line) => !/^(source |export |ZONE=|$)/.test(line));
}

/** Splits a command whose arguments have no spaces into its words, without their quotes. */
export function wordsOf(command: string): string[] {
  return command.replace(/['"]/g, "").split(" ");
}

/** Runs a block's Pulumi and VM commands against the lab's stack. */
export async function runBlock(lab: Lab, block: string): Promise<void> {
  for (const line of commandsOf(block)) {
    const [program = "", ...args] = wordsOf(line.replace(/ --stack \w+/, ""));
    const [, , , host = ""] = args;
    if (program === "pulumi" && args[0] === "up") await lab.mustUp({}, ...args.slice(1));
    else if (program === "pulumi") await lab.must("pulumi", ...args);
    else if (line.startsWith("gcloud compute instances reset ")) await lab.must("reset", host);
    else if (line.startsWith("gcloud compute instances stop "))
      await lab.api("POST", `zones/${zoneOf(host)}/instances/${host}/stop`);
    else throw new Error(`the lab does not support this command: ${line}`);
  }
}
