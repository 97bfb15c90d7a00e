import { existsSync, readdirSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { engineEnvironment } from "./engine.ts";
import { foreground } from "./foreground.ts";
import { inNetns } from "./netns.ts";
import { ROOT } from "./paths.ts";
import { readToolchain } from "./toolchain.ts";

const TOOL = [process.execPath, join(ROOT, "cli/bin.js")];

/** The commands of the command-line tool, which has a file for each. */
export function toolCommandNames(): string[] {
  return readdirSync(join(ROOT, "cli/commands")).map((file) => basename(file, ".ts"));
}

/** Runs the command-line tool with the lab's network, state and Pulumi, by default on stack `lab`. */
export function runTool(args: readonly string[]): Promise<number> {
  const env = engineEnvironment();
  return foreground(inNetns([...toolFor(args), ...args]), {
    ...env,
    PATH: `${join(ROOT, "lab/pulumi")}:${env.PATH}`,
    ETCD_LAB_ENGINE: join(readToolchain().engineDir, "pulumi"),
    PULUMI_STACK: "lab",
  });
}

/** A project that has installed the package uses its own copy of the tool, as it would with npx. */
function toolFor(args: readonly string[]): string[] {
  const project = args.find((_, index) => ["-C", "--cwd"].includes(args[index - 1] ?? ""));
  const installed = project && resolve(project, "node_modules/.bin/etcd-on-gce");
  return installed && existsSync(installed) ? [process.execPath, installed] : TOOL;
}

/** Prints the tool's help for one command, or its list of commands. This needs no running lab. */
export function showToolHelp(...command: [name: string] | []): Promise<number> {
  return foreground([...TOOL, "help", ...command]);
}
