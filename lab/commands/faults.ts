import * as fault from "../hosts/faults.ts";
import type { Command } from "./command.ts";
import { callApi, findInstance } from "./shared/api.ts";
import { requireRunning } from "./shared/hosts.ts";
import { UsageError } from "./shared/labError.ts";
import { LAB_DIR } from "./shared/paths.ts";

const PARTITION_MODES: readonly fault.PartitionMode[] = ["both", "in", "out", "peer"];

/** A command that does something to one host. */
function onHost(
  name: string,
  summary: string,
  done: string,
  act: (host: string, words: readonly string[]) => Promise<unknown>,
  more = "",
): Command {
  return {
    name,
    usage: `CONTROLLER${more}`,
    summary,
    async run([host, ...words]) {
      if (!host || (words.length > 0 && !more)) throw new UsageError("give exactly one controller");
      await act(host, words);
      console.log(`${host}: ${done}`);
      return 0;
    },
  };
}

/** Like {@link onHost}, for a host that must be running. */
function onRunningHost(
  name: string,
  summary: string,
  done: string,
  act: (host: string, words: readonly string[]) => Promise<unknown>,
  more?: string,
): Command {
  const checked = (host: string, words: readonly string[]) => {
    requireRunning(host);
    return act(host, words);
  };
  return onHost(name, summary, done, checked, more);
}

function partition(host: string, [mode = "both"]: readonly string[]): Promise<void> {
  const known = PARTITION_MODES.find((m) => m === mode);
  if (!known) throw new UsageError(`partition ${mode}: use ${PARTITION_MODES.join(", ")}`);
  return fault.partition(LAB_DIR, host, known);
}

async function reset(host: string): Promise<void> {
  const { zone, status } = await findInstance(host);
  await callApi("POST", `zones/${zone}/instances/${host}/${status === "TERMINATED" ? "start" : "reset"}`);
}

/** Commands that inject faults into a host, and commands that undo them. */
export const faults: readonly Command[] = [
  onRunningHost("power-off", "cut a host's power; `reset` turns it on", "power cut", (host) =>
    fault.powerOff(LAB_DIR, host),
  ),
  onHost("reset", "power-cycle a host, or turn it on", "reset", reset),
  onRunningHost("freeze", "stop a host's etcd with SIGSTOP", "etcd frozen", (host) =>
    fault.freeze(LAB_DIR, host),
  ),
  onRunningHost("thaw", "resume a frozen etcd", "etcd resumed", (host) => fault.thaw(LAB_DIR, host)),
  onRunningHost(
    "partition",
    "drop a host's traffic, except SSH",
    "partitioned",
    partition,
    " [both|in|out|peer]",
  ),
  onRunningHost("heal", "undo a partition", "healed", (host) => fault.heal(LAB_DIR, host)),
  onRunningHost("fill", "fill the data disk", "data disk full", (host) => fault.fill(LAB_DIR, host)),
  onRunningHost("unfill", "undo fill", "disk space freed", (host) => fault.unfill(LAB_DIR, host)),
  onRunningHost("wipe", "kill etcd and remove its data", "etcd's data deleted", (host) =>
    fault.wipe(LAB_DIR, host),
  ),
];
