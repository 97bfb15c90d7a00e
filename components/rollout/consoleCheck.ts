// Pulumi deletes a VM before it creates the new one, whose host key can only arrive through its console. So a run first
// checks, on the VMs that it still has, that a line which is printed there can be read.

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type * as pulumi from "@pulumi/pulumi";
import { accessToVm } from "../../client/ssh/access";
import { runOnNode } from "../../client/ssh/runOnNode";
import { renderConsoleLine } from "../../core/controller/startupScript";
import { needsConsoleCheck } from "../../core/plan/hostKey";
import { REFUSED_TITLE, STOPPED_TITLE } from "../../core/plan/messages";
import type { Plan } from "../../core/plan/plan";
import type { Settings } from "../../core/settings";
import { endRun } from "../engine/endRun";
import { currentMocks } from "../engine/mockRun";
import { settled } from "../engine/settled";
import type { ControllerVm } from "../resources/controllerVm";
import { CONSOLE_GUIDE, consoleRefusal, readConsole } from "../resources/vmConsole";

const PRINT_LIMIT_MS = 90_000;
const READ_LIMIT_S = 60;
const PAUSE_MS = 2_000;

/** The parts of the cluster that the check uses. */
export interface CheckedCluster {
  readonly settings: Pick<Settings, "sshReach" | "bastion">;
  readonly plan: Pick<Plan, "controllers" | "backupToRestore">;
  readonly vms: readonly ControllerVm[];
  readonly deployKey: pulumi.Output<string>;
  /** The firewall rules, without which SSH may not get through. */
  readonly network: readonly pulumi.Resource[];
}

/** Fails a preview that needs the console in vain. Only a preview sees `--replace`, and `restore` runs one before it stops etcd. */
export async function requireConsoleInPreview(cluster: CheckedCluster): Promise<void> {
  // A preview knows the ID of every VM that it does not create.
  const ids = await Promise.all(cluster.vms.map(({ instance }) => settled(instance.id)));
  const problem = await consoleProblem(cluster, (index) => !ids[index]?.isKnown);
  if (problem) await endRun(`${REFUSED_TITLE}\n${problem}`);
}

/** Fails an `up` whose settings may replace a VM, if the new one could not get its host key. */
export async function requireConsoleInUp(cluster: CheckedCluster): Promise<void> {
  const problem = await consoleProblem(
    cluster,
    (index) => cluster.plan.controllers[index]?.mayReplaceVm === true,
  );
  if (problem) await endRun(`${STOPPED_TITLE}\n${problem}`);
}

async function consoleProblem(
  cluster: CheckedCluster,
  getsNewVm: (index: number) => boolean,
): Promise<string> {
  if (currentMocks() || !needsConsoleCheck(cluster.plan, getsNewVm)) return "";
  const line = `etcd-on-gce console check ${randomBytes(8).toString("hex")}`;
  const havePrinted = await Promise.all(cluster.vms.map((vm) => print(line, vm, cluster)));
  const vms = cluster.vms.filter((_, index) => havePrinted[index]);
  // If no VM runs or answers, this run may be the repair.
  const [first] = vms;
  if (!first) return "";

  const deadline = Date.now() + READ_LIMIT_S * 1000;
  for (;;) {
    const readings = await Promise.all(vms.map((vm) => readConsole(vm.controller, vm)));
    if (readings.some(({ lines }) => lines.includes(line))) return "";
    const [reading] = readings;
    const next = `No VM was touched. Fix this, and run the command again: ${CONSOLE_GUIDE}`;
    if (reading && readings.every(({ isRefused }) => isRefused))
      return `${first.controller.name}: ${consoleRefusal(reading)}\n${next}`;
    if (Date.now() >= deadline)
      return [
        `${first.controller.name}: CONSOLE_SILENT: a line that it printed on /dev/console did not appear within ${READ_LIMIT_S} s: ${reading?.description}`,
        "This run would create a VM, which gets its host key only if its console is on the first serial port.",
        next,
      ].join("\n");
    await sleep(PAUSE_MS);
  }
}

/** Returns whether the VM has printed the line. */
async function print(line: string, vm: ControllerVm, cluster: CheckedCluster): Promise<boolean> {
  const { settings, plan, deployKey, network } = cluster;
  const seen = plan.controllers[vm.controller.index]?.vm;
  if (!seen || seen.isStopped) return false;
  const { value: keys } = await settled({ hostKey: vm.hostKey, privateKey: deployKey });
  await settled(network.map(({ urn }) => urn));
  if (!keys?.hostKey || !keys.privateKey) return false;
  const access = accessToVm(settings, vm.controller, seen, keys);
  const result = await runOnNode(access, renderConsoleLine(line), PRINT_LIMIT_MS).catch(() => undefined);
  return result?.status === 0;
}
