import { readBootFailures } from "../hosts/bootFailures.ts";
import { ENGINE_PUBLIC_IP, LAB_NETNS } from "../hosts/names.ts";
import { openMachine } from "../hosts/nspawnBackend.ts";
import type { Command } from "./command.ts";
import { describePlugins } from "./plugins.ts";
import { listInstances } from "./shared/api.ts";
import { describeConditions, readConditions } from "./shared/conditions.ts";
import { runningDaemon } from "./shared/daemon.ts";
import { enginesOf } from "./shared/engine.ts";
import { mirrorSums } from "./shared/mirrorSums.ts";
import { netnsExists } from "./shared/netns.ts";
import { LAB_DIR } from "./shared/paths.ts";
import { capturePulumi, stackExists } from "./shared/pulumi.ts";
import { runTool } from "./shared/tool.ts";

async function instances(): Promise<string[]> {
  const lines = (await listInstances()).map(({ name, status, ip, zone }) => {
    const machine = openMachine(LAB_DIR, name);
    const failure = readBootFailures(LAB_DIR).find(({ host }) => host === name);
    const whyOff = failure ? `, its host has failed: ${failure.reason}` : ", its host is off";
    // With `--latency gce`, a VM is RUNNING before its host has started.
    return `${name} ${ip} ${zone} ${status}${machine.isRunning() ? "" : whyOff}`;
  });
  return lines.length > 0 ? lines : ["none"];
}

async function members(): Promise<string> {
  if (!stackExists("etcd-on-gce", "lab")) return "no stack yet";
  const outputs = JSON.parse(await capturePulumi(["stack", "output", "--json"])) as { memberList?: string };
  return outputs.memberList?.trim() ?? "no member list yet";
}

/** Shows what is running in the lab, and the stack's member list. */
export const status: Command = {
  name: "status",
  usage: "[OPTION…]",
  summary: "show what is running (exit code 1 if the lab is not); with options: run `tool status`",
  async run(args) {
    if (args.length > 0) return runTool(["status", ...args]);
    const daemon = runningDaemon();
    const up = daemon !== undefined && netnsExists();
    console.log(
      `lab:        ${up ? `running (daemon ${daemon.pid}, network namespace ${LAB_NETNS})` : "not running"}`,
    );
    console.log(`plugins:    ${describePlugins().join("\n            ")}`);
    console.log(`mirror:     etcd ${[...mirrorSums().keys()].join(", ")}`);
    console.log(`engine:     ${enginesOf(LAB_DIR).join(", ") || "none running"}`);
    const conditions = up ? describeConditions(await readConditions()) : [];
    if (conditions.length > 0) console.log(`cloud:      ${conditions.join("\n            ")}`);
    if (up) console.log(`external:   connections to external addresses come from ${ENGINE_PUBLIC_IP}`);
    if (up) console.log(`instances:  ${(await instances()).join("\n            ")}`);
    console.log(`at last up: ${(await members()).replaceAll("\n", "\n            ")}`);
    return up ? 0 : 1;
  },
};
