import { clearMachine, isAlive, teardown } from "../hosts/teardown.ts";
import type { Command } from "./command.ts";
import { stopDaemon } from "./shared/daemon.ts";
import { killEngines } from "./shared/engine.ts";
import { UsageError } from "./shared/labError.ts";
import { labsOnMachine } from "./shared/netns.ts";
import { LAB_DIR, removeLabDirectory } from "./shared/paths.ts";

/** Removes all of the lab from this machine: processes, hosts, network, mounts, loop devices and state. */
export const down: Command = {
  name: "down",
  usage: "[--all]",
  summary: "remove the lab; --all also cleans up after abandoned labs",
  async run(flags) {
    if (flags.some((flag) => flag !== "--all")) throw new UsageError(`down ${flags.join(" ")}: use --all`);
    killEngines(LAB_DIR);
    await stopDaemon();
    await teardown(LAB_DIR);
    removeLabDirectory();
    console.log(`Removed the lab (${LAB_DIR})`);
    if (flags.length > 0) await clearOthers();
    return 0;
  },
};

async function clearOthers(): Promise<void> {
  for (const labDir of labsOnMachine()) {
    if (await isAlive(labDir)) {
      console.log(
        `${labDir} is still running and was left alone; to remove it: ETCD_LAB_DIR='${labDir}' lab/bin/lab down`,
      );
    } else {
      await clearMachine(labDir);
      console.log(`${labDir} was abandoned: removed its mounts, network and cgroups, and kept its files`);
    }
  }
}
