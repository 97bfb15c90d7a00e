// A host key can only arrive through a VM's console, and by then Pulumi has deleted the old VM or the old key. So a run
// first checks, on the VMs that it still has, that a line which is printed there can be read.

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { isHostKeyReplaced, needsConsoleCheck, oldHostKeys } from "../../core/plan/hostKey.ts";
import { REFUSED_TITLE, STOPPED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { endRun } from "../engine/endRun.ts";
import { currentMocks } from "../engine/mockRun.ts";
import { settled } from "../engine/settled.ts";
import type { ControllerVm } from "../resources/controllerVm.ts";
import { VmAccess } from "../resources/vmAccess.ts";
import { CONSOLE_GUIDE, consoleRefusal } from "../resources/vmConsole.ts";

const READ_LIMIT_S = 60;
const PAUSE_MS = 2_000;

type CheckedPlan = Pick<Plan, "controllers" | "backupToRestore">;

/** Fails a preview that needs the console in vain. Only a preview sees `--replace`, and `restore` runs one before it stops etcd. */
export async function requireConsoleInPreview(
  plan: CheckedPlan,
  vms: readonly ControllerVm[],
): Promise<void> {
  if (currentMocks()) return;
  // A preview knows the ID of every VM that it does not create, and every key that it does not replace.
  const ids = await Promise.all(vms.map(({ instance }) => settled(instance.id)));
  const keys = await Promise.all(vms.map(({ hostKey }) => settled(hostKey)));
  const getsNewVm = (index: number) => !ids[index]?.isKnown;
  const getNewKeys = vms.filter(({ controller: { index } }) => {
    const known = plan.controllers[index];
    return known && !getsNewVm(index) && isHostKeyReplaced(known, keys[index]?.value);
  });
  const unrecorded = getNewKeys.find(
    ({ controller: { index } }) => oldHostKeys(plan.controllers[index] ?? {}, undefined).length === 0,
  );
  if (unrecorded)
    await endRun(
      `${REFUSED_TITLE}\n${unrecorded.controller.name}: its host key cannot be replaced yet, because nothing records the key ` +
        "that its VM presents now. First run `pulumi up` without --replace.",
    );
  if (getNewKeys.length === 0 && !needsConsoleCheck(plan, getsNewVm)) return;
  const problem = await consoleProblem(vms, getNewKeys);
  if (problem) await endRun(`${REFUSED_TITLE}\n${problem}`);
}

/** Fails an `up` whose settings may replace a VM, if the new one could not get its host key. */
export async function requireConsoleInUp(plan: CheckedPlan, vms: readonly ControllerVm[]): Promise<void> {
  const getsNewVm = (index: number) => plan.controllers[index]?.mayReplaceVm === true;
  if (currentMocks() || !needsConsoleCheck(plan, getsNewVm)) return;
  const problem = await consoleProblem(vms, []);
  if (problem) await endRun(`${STOPPED_TITLE}\n${problem}`);
}

/** @param getNewKeys the running VMs whose host keys are replaced. */
async function consoleProblem(
  all: readonly ControllerVm[],
  getNewKeys: readonly ControllerVm[],
): Promise<string> {
  const line = `etcd-on-gce console check ${randomBytes(8).toString("hex")}`;
  const havePrinted = await Promise.all(all.map((vm) => VmAccess.of(vm).printOnConsole(line)));
  const printing = all.filter((_, index) => havePrinted[index]);
  // If no VM runs or answers, this run may be the repair. A new key is no repair, so Google is still asked for that.
  const vms = printing.length > 0 ? printing : getNewKeys;
  const [first] = vms;
  if (!first) return "";

  const deadline = Date.now() + READ_LIMIT_S * 1000;
  for (;;) {
    const readings = await Promise.all(vms.map((vm) => VmAccess.of(vm).readConsole()));
    const [reading] = readings;
    const next = `No VM was touched. Fix this, and run the command again: ${CONSOLE_GUIDE}`;
    if (reading && readings.every(({ isRefused }) => isRefused))
      return `${first.controller.name}: ${consoleRefusal(reading)}\n${next}`;
    if (printing.length === 0 || readings.some(({ lines }) => lines.includes(line))) return "";
    if (Date.now() >= deadline)
      return [
        `${first.controller.name}: CONSOLE_SILENT: a line that it printed on /dev/console did not appear within ${READ_LIMIT_S} s: ${reading?.description}`,
        reading?.isRead
          ? "This run has to give a VM a host key, which works only if its console is on the first serial port."
          : "This run has to read a console to give a VM a host key. If Google's error is temporary, wait a few minutes.",
        next,
      ].join("\n");
    await sleep(PAUSE_MS);
  }
}
