import { api } from "./commands/api.ts";
import { boot } from "./commands/boot.ts";
import { build } from "./commands/build.ts";
import type { Command } from "./commands/command.ts";
import { down } from "./commands/down.ts";
import { faults } from "./commands/faults.ts";
import { killEngine } from "./commands/killEngine.ts";
import { loginAccount } from "./commands/loginAccount.ts";
import { logs } from "./commands/logs.ts";
import { plugins } from "./commands/plugins.ts";
import { policy } from "./commands/policy.ts";
import { pulumi } from "./commands/pulumi.ts";
import { LabError, UsageError } from "./commands/shared/labError.ts";
import { showToolHelp } from "./commands/shared/tool.ts";
import { start } from "./commands/start.ts";
import { status } from "./commands/status.ts";
import { stockouts } from "./commands/stockout.ts";
import { tool, toolCommands } from "./commands/tools.ts";

const COMMANDS: readonly Command[] = [
  start,
  boot,
  pulumi,
  status,
  logs,
  tool,
  down,
  ...faults,
  killEngine,
  api,
  ...stockouts,
  policy,
  loginAccount,
  plugins,
  build,
];

const isHelpFlag = (arg: string) => arg === "-h" || arg === "--help";

async function showHelp(): Promise<void> {
  const lines = COMMANDS.map(({ name, usage, summary }) => `  ${`${name} ${usage}`.padEnd(44)} ${summary}`);
  console.log(
    [
      "usage: lab/bin/lab COMMAND",
      "",
      "Simulates Compute Engine on this machine, and runs the etcd stack on it.",
      ...lines,
    ].join("\n"),
  );
  console.log("\nThe lab also runs every command of the command-line tool, by default on stack lab.\n");
  await showToolHelp();
}

async function showCommandHelp({ name, usage, summary, help }: Command): Promise<number> {
  if (help) return help();
  console.log(`usage: lab/bin/lab ${`${name} ${usage}`.trim()}\n\n${summary}`);
  return 0;
}

function checkMachine(): void {
  if (process.platform !== "linux") {
    throw new LabError(`the lab runs Linux hosts and needs Linux; this is ${process.platform}`);
  }
  if (process.getuid?.() !== 0) {
    throw new LabError(
      'the lab needs root to create network namespaces and mounts; put `sudo env "PATH=$PATH"` before each command',
    );
  }
}

async function main([name, ...args]: string[]): Promise<number> {
  if (name === undefined || name === "help" || isHelpFlag(name)) {
    await showHelp();
    return name === undefined ? 2 : 0;
  }
  const command = [...COMMANDS, ...toolCommands()].find((c) => c.name === name);
  try {
    if (!command) throw new UsageError(`unknown command ${name}; see \`lab help\``);
    const ownArgs = command.passesArgumentsOn ? args.slice(0, 1) : args;
    if (ownArgs.some(isHelpFlag)) return await showCommandHelp(command);
    checkMachine();
    return await command.run(args);
  } catch (error) {
    if (!(error instanceof LabError)) throw error;
    console.error(`error: ${error.message}`);
    if (error instanceof UsageError && command) console.error(`usage: lab ${command.name} ${command.usage}`);
    return error instanceof UsageError ? 2 : 1;
  }
}

// A closed pipe, as in `lab status | head`, is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
  process.exit(0);
});

main(process.argv.slice(2)).then(
  (status) => {
    process.exitCode = status;
  },
  (error: unknown) => {
    console.error(error);
    process.exitCode = 70;
  },
);
