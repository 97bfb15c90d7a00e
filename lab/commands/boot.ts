import { mayGrowFileSystems } from "../hosts/capabilities.ts";
import type { Command } from "./command.ts";
import { changeConditions } from "./shared/conditions.ts";
import { startDaemon } from "./shared/daemon.ts";
import { choosePlugins } from "./shared/engine.ts";
import { UsageError } from "./shared/labError.ts";

/**
 * Starts only the simulated cloud: API, metadata server, mirror and network. Hosts boot when the program creates VMs.
 */
export const boot: Command = {
  name: "boot",
  usage: "[--latency gce|none]",
  summary: "start the simulated cloud, without creating a cluster",
  async run(words) {
    const [flag, latency, ...more] = words.flatMap((word) => word.split("="));
    if (flag !== undefined && (flag !== "--latency" || more.length > 0))
      throw new UsageError(`boot ${words.join(" ")}: use --latency gce or --latency none`);
    if (flag !== undefined && latency !== "gce" && latency !== "none")
      throw new UsageError(`--latency: got ${latency ?? "nothing"}; use gce or none`);
    choosePlugins();
    const started = Date.now();
    const isNew = await startDaemon();
    console.log(
      isNew
        ? `✓ The lab is running (${((Date.now() - started) / 1000).toFixed(1)} s)`
        : "✓ The lab is already running",
    );
    if (isNew && !mayGrowFileSystems())
      console.log(
        "  Note: this machine lacks CAP_SYS_RESOURCE, so growing a data disk will fail with DISK_NOT_GROWN.",
      );
    if (latency === "gce" || latency === "none") await changeConditions({ latency });
    return 0;
  },
};
