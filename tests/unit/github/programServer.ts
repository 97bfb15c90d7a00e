// Runs the tool and our scripts for the jobs in runner.ts, because starting Node.js for each of them would take most of
// those tests' time. It is a process of its own, because the test's process is blocked while a step runs.
//
// usage: programServer.ts DIRECTORY
// It puts `npx` and `node` into the directory, prints a line when they work, and exits when its stdin closes.

import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { main } from "../../../cli/main.ts";
import { installPrograms, type Program } from "../../cannedGoogle/programs.ts";
import { captureOutput } from "../../captureOutput.ts";

let scriptRuns = 0;

async function runTool([flag, name, ...args]: readonly string[]): Promise<void> {
  if (flag !== "--no" || name !== "etcd-on-gce") throw new Error(`npx: unknown call: ${flag} ${name}`);
  process.exitCode = await main(args);
}

/** The script must have finished when its module has been evaluated. */
async function runScript(args: readonly string[]): Promise<void> {
  process.argv = [process.execPath, ...args];
  // Node.js evaluates a module only once for each URL.
  await import(`${pathToFileURL(resolve(args[0] ?? ""))}?${scriptRuns++}`);
}

function inThisProcess(run: (args: readonly string[]) => Promise<void>): Program {
  return async ({ args, cwd, env }) => {
    process.chdir(cwd);
    process.env = env;
    process.exitCode = 0;
    const { stdout, stderr } = await captureOutput(() => run(args));
    return { stdout, stderr, exitCode: Number(process.exitCode) };
  };
}

const [directory = ""] = process.argv.slice(2);
await installPrograms(directory, { npx: inThisProcess(runTool), node: inThisProcess(runScript) });
process.stdin.on("end", () => process.exit(0)).resume();
console.log("ready");
