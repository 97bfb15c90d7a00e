import {
  deleteUndeclared,
  installAndBootstrap,
  isBootstrapPending,
  isConvergeDue,
  recordConverge,
  recordOutputs,
  StepFailed,
} from "./engine.ts";
import { finishBoot, isVmRunning } from "./google.ts";
import { acceptsSsh, runAtOnce, stepPhase } from "./machine.ts";
import { type PhaseName, startOfPhase } from "./phases.ts";
import { idOf, planRun } from "./planning.ts";
import { type Call, EARLIER_RUN_ID, NO_ANSWER, RUN_ID } from "./program.ts";
import { refresh } from "./pulumiState.ts";
import { forgetAnswer } from "./safety.ts";
import { isBusy, passTime } from "./time.ts";
import { bringVmUp, takeVmDown } from "./vms.ts";
import {
  type Command,
  type Controller,
  controllerAt,
  declaredBy,
  type Run,
  type RunOptions,
  type World,
} from "./world.ts";

// One `pulumi up`: passes the program's calls to the engine and the controllers, and their replies back.

/** Runs a command to its end, with nothing else happening meanwhile, and returns its messages. */
export async function runUp(world: World, command: Command, options: RunOptions): Promise<string> {
  const output: string[] = [];
  await startUp(world, command, options, output);
  while (world.up) await continueUp(world);
  return output.join("\n");
}

export async function startUp(
  world: World,
  command: Command,
  options: RunOptions,
  output?: string[],
): Promise<void> {
  const { settings, replace } = command;
  if (options.refreshes) world.controllers.forEach(refresh);
  const program = await planRun(world, settings, options.consents);
  world.trace?.push(`  ${commandLine(command, options)}${program.hasConsent ? ", with acceptDataLoss" : ""}`);
  output?.push(...program.plan.warnings, ...program.plan.changes);
  const tool = { phase: undefined, askedAbout: -1, failedSince: 0 };
  world.up = {
    ...tool,
    command,
    program,
    at: program.start,
    isRenewingLock: false,
    hasStoppedVm: false,
    output,
  };
  world.outcome = "none";
  if (program.plan.refusals.length > 0) return endUp(world, "failed", program.plan.refusals.join());
  if (settings.controllerCount !== world.recorded?.controllerCount) world.isMembershipDue = true;
  for (const controller of declaredBy(world, settings)) {
    controller.wasSeenDown = !isVmRunning(controller) && !controller.desiresRunningInState;
    if (replace?.converge?.includes(controller.index)) controller.isConvergeDue = true;
  }
}

function commandLine({ replace }: Command, { refreshes }: RunOptions): string {
  const replaced = (replace?.converge ?? []).map((index) => ` --replace member-${index}-converge`);
  return `pulumi up${refreshes ? " --refresh" : ""}${replaced.join("")}`;
}

export function endUp(world: World, outcome: World["outcome"], message = ""): void {
  world.trace?.push(`  the run has ${outcome === "killed" ? "died" : outcome}${message && `: ${message}`}`);
  world.up?.output?.push(message);
  world.up = undefined;
  world.outcome = outcome;
  if (world.lockOwner === "up") world.lockOwner = "nobody";
  world.lock = world.lock.replace(RUN_ID, EARLIER_RUN_ID);
  for (const controller of world.controllers) {
    controller.turn = "waiting";
    controller.wasSeenDown = controller.hasReportedDown = false;
    finishBoot(world, controller);
  }
}

/** Continues the run up to the next moment at which it makes a difference whether something else happens first. */
export async function continueUp(world: World): Promise<void> {
  const run = world.up as Run;
  try {
    while (!isHeldUp(world, run)) {
      await (run.phase ? stepCommand(world, run) : stepProgram(world, run));
      if (!world.up || isCritical(world, run)) return;
    }
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error;
    endUp(world, "failed", error.message);
  }
}

/** Whether the run is about to ask the stop rule, or to stop, start, add or remove a member. */
function isCritical(world: World, run: Run): boolean {
  if (run.phase)
    return ["ask", "stop", "start", "add", "promote", "remove"].includes(run.phase.at.action.kind);
  const [call] = run.at.action;
  if (call?.kind === "bootstrapped") return controllerAt(world, call.index).vm === "booting";
  return call?.kind === "applyVm" || (call?.kind === "ask" && call.request === "may-stop");
}

/** Whether the run has to wait for `defrag`: for the stop lock, or because phases on one controller take turns. */
function isHeldUp(world: World, run: Run): boolean {
  const { defrag, lockOwner } = world;
  const { phase, at } = run;
  const next = phase ? phase.at.action : at.action[0];
  if (next?.kind === "wait" || next?.kind === "pause") return lockOwner === "defrag";
  if (phase) return next?.kind === "begin" && isBusy(defrag, phase.index);
  if (next?.kind !== "bootstrapped") return false;
  return isBusy(defrag, next.index) && isBootstrapPending(run, controllerAt(world, next.index));
}

async function reply(run: Run, value?: unknown): Promise<void> {
  run.at = await run.at.next(value);
}

async function stepProgram(world: World, run: Run): Promise<void> {
  const [call] = run.at.action;
  if (!call) throw new Error("the program waits for something that never happens");
  if (call.kind === "fail") return endUp(world, "failed", call.message);
  if (call.kind === "finish")
    return world.isMembershipDue ? startCommand(world, run, "membership", 0) : finish(world, run);
  if (call.kind === "log") {
    world.trace?.push(`  ${call.message}`);
    run.output?.push(call.message);
    return reply(run);
  }
  if (call.kind === "renew") {
    run.isRenewingLock = call.isOn;
    return reply(run);
  }
  const controller = controllerAt(world, call.index);
  switch (call.kind) {
    case "ask":
      return reply(run, await ask(world, run, controller, call));
    case "applyVm":
      return applyVm(world, run, controller);
    case "bootstrapped":
      if (isBootstrapPending(run, controller)) {
        finishBoot(world, controller);
        await installAndBootstrap(world, run, controller);
      }
      return reply(run, idOf(controller.isRecordedBootstrap));
    case "converge":
      return isConvergeDue(run, controller) ? startCommand(world, run, "converge", call.index) : reply(run);
    case "pause":
      await passTime(world);
      return reply(run);
  }
}

async function ask(world: World, run: Run, controller: Controller, call: Extract<Call, { kind: "ask" }>) {
  const { request, input, index } = call;
  const start = await startOfPhase(request, index, run.command.settings, input);
  const answer = acceptsSsh(controller) ? (await runAtOnce(world, run, controller, start)).answer : undefined;
  if (answer?.state) controller.hasReportedDown = answer.state !== "serving";
  if (answer?.state === "serving") controller.wasSeenDown = false;
  else if (!answer || request !== "unlock")
    world.trace?.push(`  ${request} on controller-${index}: ${answer?.answer ?? answer?.state ?? NO_ANSWER}`);
  return answer ?? NO_ANSWER;
}

/** Pulumi works on all the VMs that it has been handed at the same time, so they all go down before one comes up. */
async function applyVm(world: World, run: Run, controller: Controller): Promise<void> {
  if (controller.turn === "waiting") {
    for (const call of run.at.action)
      if (call.kind === "applyVm") takeVmDown(world, run, controllerAt(world, call.index));
    if (world.controllers.some(({ turn }) => turn === "changing")) return;
  }
  forgetAnswer(run);
  await reply(run, bringVmUp(world, run, controller));
}

async function startCommand(world: World, run: Run, name: PhaseName, index: number): Promise<void> {
  const controller = controllerAt(world, index);
  finishBoot(world, controller);
  if (!acceptsSsh(controller)) throw new StepFailed(`controller-${index}: ${name} cannot connect`);
  world.trace?.push(`  ${name} runs on controller-${index}`);
  run.phase = { name, index, at: await startOfPhase(name, index, run.command.settings) };
}

async function stepCommand(world: World, run: Run): Promise<void> {
  const { name, index, at } = run.phase as NonNullable<Run["phase"]>;
  const controller = controllerAt(world, index);
  if (controller.vm !== "running")
    throw new StepFailed(`controller-${index}: ${name} has lost its connection`);
  if (at.action.kind === "wait") await passTime(world);
  const exit = await stepPhase(world, run);
  if (!exit) return;
  if (exit.error) throw new StepFailed(`controller-${index}: ${name}: ${exit.error}`);
  if (name === "membership") return finish(world, run);
  recordConverge(world, run, controller);
  await reply(run);
}

function finish(world: World, run: Run): void {
  world.isMembershipDue = false;
  recordOutputs(world, run);
  const [call] = run.at.action;
  const [error] = call?.kind === "finish" ? call.errors : [];
  if (!error) deleteUndeclared(world, run);
  endUp(world, error ? "failed" : "succeeded", error);
}
