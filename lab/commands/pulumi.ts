import type { Command } from "./command.ts";
import { UsageError } from "./shared/labError.ts";
import { runPulumi } from "./shared/pulumi.ts";

/** Runs Pulumi with the lab's network, state, plugins and settings. */
export const pulumi: Command = {
  name: "pulumi",
  usage: "[-C DIR] [-s STACK] ARGS…",
  summary: "run Pulumi in the lab, on stack lab",
  passesArgumentsOn: true,
  async run(args) {
    if (args.length === 0) throw new UsageError("what shall Pulumi do?");
    return runPulumi(args);
  },
};
