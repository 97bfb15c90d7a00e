import { Command, CommanderError } from "@commander-js/extra-typings";
import { TOOL, toolCommand } from "../core/toolCommand.ts";
import type { ToolCommand } from "./command.ts";
import { backup } from "./commands/backup.ts";
import { credentials } from "./commands/credentials.ts";
import { defrag } from "./commands/defrag.ts";
import { etcdctl } from "./commands/etcdctl.ts";
import { guard } from "./commands/guard.ts";
import { init } from "./commands/init.ts";
import { logs } from "./commands/logs.ts";
import { preview } from "./commands/preview.ts";
import { reboot } from "./commands/reboot.ts";
import { recover } from "./commands/recover.ts";
import { restore } from "./commands/restore.ts";
import { selftest } from "./commands/selftest.ts";
import { ssh } from "./commands/ssh.ts";
import { status } from "./commands/status.ts";
import { verify } from "./commands/verify.ts";
import { workflows } from "./commands/workflows.ts";
import { surviveLostOutput } from "./lostOutput.ts";
import { packageVersion } from "./ownPackage.ts";
import { err } from "./terminal.ts";

/** Every command, in the order in which the help lists them. */
export const COMMANDS: readonly ToolCommand[] = [
  // Get started.
  init,
  selftest,
  credentials,
  // Look at a cluster.
  status,
  verify,
  logs,
  ssh,
  etcdctl,
  // Review a change.
  preview,
  guard,
  workflows,
  // Maintain and repair.
  backup,
  restore,
  defrag,
  reboot,
  recover,
];

const USAGE_ERROR = 2;

/** Guessing at these as misspellings would be dangerous: the closest match for `destroy` is `restore`. */
const PULUMI_COMMANDS = ["up", "destroy", "refresh", "config", "stack", "state", "cancel", "login"];

/** Runs the tool and returns its exit code. An error is printed as a message, without a stack trace. */
export async function main(args: readonly string[]): Promise<number> {
  const isHelpOnCommand = args[0] === "help" && args.length > 1;
  const [name, ...rest] = isHelpOnCommand ? [...args.slice(1, 2), "--help"] : args;
  const command = COMMANDS.find((each) => each.name === name);
  try {
    if (command) return await command.run(rest);
    if (name && PULUMI_COMMANDS.includes(name))
      throw new Error(`${name} is a Pulumi command; run \`pulumi ${name}\` instead`);
    const word = name === "version" ? "--version" : name;
    overview().parse(word === undefined ? [] : [word], { from: "user" });
    return USAGE_ERROR;
  } catch (error) {
    // Commander throws after it has printed the help or a usage error.
    if (!(error instanceof CommanderError)) err(`error: ${error instanceof Error ? error.message : error}\n`);
    else if (error.exitCode === 0) return 0;
    return command?.failureCode ?? USAGE_ERROR;
  }
}

/** Lists the commands, and suggests one for a misspelled name. */
export function overview(): Command {
  const program = new Command(TOOL)
    .usage("COMMAND [options]")
    .description("Operates an etcd cluster that Pulumi runs on Google Compute Engine.")
    .version(packageVersion(), "-V, --version", "show the version")
    .helpCommand("help [command]", "show a command's options")
    .helpOption("-h, --help", "show this help")
    .addHelpText("after", `\nExample:\n  ${toolCommand("verify", { stack: "dev" })}`)
    .showHelpAfterError(`Run \`${toolCommand("help")}\` for the list of commands.`)
    .exitOverride();
  for (const { name, summary } of COMMANDS) program.command(name).description(summary);
  return program;
}

/** Runs the tool on this process's arguments. */
export async function start(): Promise<void> {
  surviveLostOutput();
  process.exitCode = await main(process.argv.slice(2));
}
