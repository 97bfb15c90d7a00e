import { Command, CommanderError } from "@commander-js/extra-typings";

/** The command line of an npm script. Its `parse` throws once it has printed the help, or what is wrong. */
export function commandLine(script: string, description: string, ofStack = "default: the selected stack") {
  // The value of a flag that is not ours may be a password.
  const outputError = (text: string) => err(text.replace(/(?<=unknown option ')(--[^=']*|-.).*'/s, "$1'"));
  return new Command(`npm run --silent ${script} --`)
    .description(description)
    .option("-s, --stack <stack>", ofStack)
    .configureOutput({ outputError })
    .showHelpAfterError()
    .exitOverride();
}

/** Runs a tool on this process's arguments. The exit code is what it returns, or `failed` when it throws. */
export async function runTool(
  name: string,
  failed: number,
  tool: (args: string[]) => unknown,
): Promise<void> {
  try {
    process.exitCode = Number((await tool(process.argv.slice(2))) ?? 0);
  } catch (error) {
    const isSaid = error instanceof CommanderError;
    if (!isSaid) process.stderr.write(`etcd ${name}: ${(error as Error).message}\n`);
    process.exitCode = isSaid && error.exitCode === 0 ? 0 : failed;
  }
}

export const out = (text: string): void => void process.stdout.write(text);
export const err = (text: string): void => void process.stderr.write(text);
