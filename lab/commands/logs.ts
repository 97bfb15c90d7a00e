import type { Command } from "./command.ts";
import { foreground } from "./shared/foreground.ts";
import { insideHost } from "./shared/hosts.ts";
import { labPath } from "./shared/paths.ts";
import { runTool } from "./shared/tool.ts";

/**
 * Shows a unit's journal on a controller, or the lab's own log if no controller is given. If the first argument is an
 * option, this runs the command-line tool's `logs` instead.
 */
export const logs: Command = {
  name: "logs",
  usage: "[CONTROLLER [UNIT] [JOURNALCTL FLAG…]]",
  summary: "show a controller's journal, or the lab's log; with only options: run `tool logs`",
  async run([controller, ...rest]) {
    if (!controller) return foreground(["tail", "-n", "200", labPath("daemon.log")]);
    if (controller.startsWith("-")) return runTool(["logs", "--inside", controller, ...rest]);
    const named = rest[0] !== undefined && !rest[0].startsWith("-");
    const unit = named ? (rest[0] as string) : "etcd";
    const flags = named ? rest.slice(1) : rest;
    const command = ["journalctl", "--no-pager", "-n", "200", "-u", unit, ...flags];
    return foreground(insideHost(controller, command));
  },
};
