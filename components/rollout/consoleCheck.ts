// Pulumi deletes a VM before it creates the new one, whose host key can only arrive through its console. So a run first
// checks, on the VMs that it still has, that a line which is printed there can be read.

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { needsConsoleCheck } from "../../core/plan/hostKey";
import { REFUSED_TITLE, STOPPED_TITLE } from "../../core/plan/messages";
import type { Plan } from "../../core/plan/plan";
import { endRun } from "../engine/endRun";
import { currentMocks } from "../engine/mockRun";
import { settled } from "../engine/settled";
import type { ControllerVm } from "../resources/controllerVm";
import { VmAccess } from "../resources/vmAccess";
import { CONSOLE_GUIDE, consoleRefusal } from "../resources/vmConsole";

const READ_LIMIT_S = 60;
const PAUSE_MS = 2_000;

type CheckedPlan = Pick<Plan, "controllers" | "backupToRestore">;

/** Fails a preview that needs the console in vain. Only a preview sees `--replace`, and `restore` runs one before it stops etcd. */
export async function requireConsoleInPreview(
  plan: CheckedPlan,
  vms: readonly ControllerVm[],
): Promise<void> {
  // A preview knows the ID of every VM that it does not create.
  const ids = await Promise.all(vms.map(({ instance }) => settled(instance.id)));
  const problem = await consoleProblem(plan, vms, (index) => !ids[index]?.isKnown);
  if (problem) await endRun(`${REFUSED_TITLE}\n${problem}`);
}

/** Fails an `up` whose settings may replace a VM, if the new one could not get its host key. */
export async function requireConsoleInUp(plan: CheckedPlan, vms: readonly ControllerVm[]): Promise<void> {
  const problem = await consoleProblem(plan, vms, (index) => plan.controllers[index]?.mayReplaceVm === true);
  if (problem) await endRun(`${STOPPED_TITLE}\n${problem}`);
}

async function consoleProblem(
  plan: CheckedPlan,
  all: readonly ControllerVm[],
  getsNewVm: (index: number) => boolean,
): Promise<string> {
  if (currentMocks() || !needsConsoleCheck(plan, getsNewVm)) return "";
  const line = `etcd-on-gce console check ${randomBytes(8).toString("hex")}`;
  const havePrinted = await Promise.all(all.map((vm) => VmAccess.of(vm).printOnConsole(line)));
  const vms = all.filter((_, index) => havePrinted[index]);
  // If no VM runs or answers, this run may be the repair.
  const [first] = vms;
  if (!first) return "";

  const deadline = Date.now() + READ_LIMIT_S * 1000;
  for (;;) {
    const readings = await Promise.all(vms.map((vm) => VmAccess.of(vm).readConsole()));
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
