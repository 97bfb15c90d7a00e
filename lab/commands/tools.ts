import type { Command } from "./command.ts";
import { runTool, showToolHelp, toolCommandNames } from "./shared/tool.ts";

/**
 * `lab ssh` and `lab etcdctl` connect to the internal addresses, so they also work when a test has broken the stack's own
 * route. `lab tool ssh` takes that route.
 */
const ADAPTERS: Readonly<Record<string, (args: readonly string[]) => string[]>> = {
  ssh: (args) => ["--inside", ...args],
  // The tests write `@CONTROLLER` for `--on CONTROLLER`.
  etcdctl: (args) => [
    "--inside",
    ...args.map((arg, index) => (index === 0 ? arg.replace(/^@/, "--on=") : arg)),
  ],
};

/** The tool's commands under their own names. A new one needs no code here. */
export function toolCommands(): Command[] {
  return toolCommandNames().map((name) => ({
    name,
    usage: "[OPTION…]",
    summary: "",
    help: () => showToolHelp(name),
    passesArgumentsOn: name in ADAPTERS,
    run: (args) => runTool([name, ...(ADAPTERS[name]?.(args) ?? args)]),
  }));
}

/** The tool exactly as an operator runs it, including the commands whose names the lab also uses. */
export const tool: Command = {
  name: "tool",
  usage: "COMMAND [OPTION…]",
  summary: "run `etcd-on-gce COMMAND`, even if the lab has a command of that name",
  help: () => showToolHelp(),
  passesArgumentsOn: true,
  run: runTool,
};
