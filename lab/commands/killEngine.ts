import type { Command } from "./command.ts";
import { killEngines } from "./shared/engine.ts";
import { LabError } from "./shared/labError.ts";
import { LAB_DIR } from "./shared/paths.ts";

/** Kills the engine in the middle of a run. */
export const killEngine: Command = {
  name: "kill-engine",
  usage: "",
  summary: "SIGKILL the running engine and its plugins",
  async run() {
    const killed = killEngines(LAB_DIR);
    if (killed.length === 0) throw new LabError("no engine is running in this lab");
    console.log(`killed engine ${killed.join(", ")}`);
    return 0;
  },
};
