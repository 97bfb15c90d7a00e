// How to go on after a restore was refused, or has not finished.

import { shellQuote } from "../../core/controller/shell.ts";
import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { isDiskGone, type Machine, stepFor } from "../members/machines.ts";
import { isMajority } from "../members/membership.ts";
import { namesOf, reached, type Surveyed } from "../members/survey.ts";
import {
  IF_ACCESS_WORKS,
  IF_NO_CAPACITY,
  ifMemberIsDown,
  mayBeHung,
  needsCapacity,
} from "../members/vmAdvice.ts";
import type { RestoreContext } from "./context.ts";
import { hasKnownRecords, isSettingPending, STAGES } from "./stage.ts";

/** The command that the operator typed, with another source. It leaves out `--yes`, so that the new command asks. */
export function commandFor(source: string, { options }: RestoreContext): string {
  const { bucket, bucketProject, configKey } = options;
  const flags = [
    options.dryRun && "--dry-run",
    options.again && "--again",
    options.ignoreSurvivors && "--ignore-survivors",
    options.allowDeletions && "--allow-deletions",
    bucket && bucketProject && `--bucket ${shellQuote(bucket)} --bucket-project ${shellQuote(bucketProject)}`,
    configKey !== "restoreFrom" && `--config-key ${shellQuote(configKey)}`,
    !options.grant && "--no-grant",
  ].filter(Boolean);
  return toolCommand(["restore", shellQuote(source), ...flags].join(" "), options);
}

/** Repeats the options that the marker normally supplies, because a restore onto lost VMs has no marker. */
export function commandTo(action: "continue" | "abort", { options, members }: RestoreContext): string {
  const key = options.configKey === "restoreFrom" ? "" : ` --config-key ${shellQuote(options.configKey)}`;
  // Where a marker records this flag, it must lapse if the cluster serves again.
  const ignores = action === "continue" && options.ignoreSurvivors && !members.some(hasKnownRecords);
  // No marker records this one, because it is consent to the deletions of one checkout.
  const deletes = action === "continue" && options.allowDeletions;
  const flags = `${key}${options.grant ? "" : " --no-grant"}${ignores ? " --ignore-survivors" : ""}`;
  return toolCommand(`restore --${action}${flags}${deletes ? " --allow-deletions" : ""}`, options);
}

/** The line that goes before any advice on reaching a member's data. It is empty unless the stack file requests a restore. */
export function abortFirstAdvice(context: RestoreContext): string {
  if (!isSettingPending(context) || STAGES[context.restore.stage].onAbort !== "undo") return "";
  return (
    `To keep the member's data, first run \`${commandTo("abort", context)}\`. ` +
    `Until then, \`pulumi up\` is refused, or restores the backup in ${context.options.configKey}.\n`
  );
}

/** A restore needs every VM, but the old cluster needs only a majority. Empty unless an abort would end the outage. */
export function backToServiceAdvice(
  { members, joins, restore }: Pick<RestoreContext, "members" | "joins" | "restore">,
  abortCommand: string,
): string[] {
  const silent = members.filter(({ status }) => !status);
  const canStart = reached(members).filter(
    ({ status }) => status.data === "readable" && !status.isRolledBack,
  );
  if (silent.length === 0 || STAGES[restore.stage].onAbort === "refuse") return [];
  if (!isMajority(canStart, { members, joins })) return [];
  return [
    `If ${namesOf(silent)} cannot be brought back, \`${abortCommand}\` brings the cluster back into service on its old data, as long as no member has started on the restored data.`,
  ];
}

/** For a `pulumi up` that has failed. Empty unless it had to create or start a VM. */
export function capacityAdvice({ members, machines }: RestoreContext): string[] {
  const withoutVm = members.filter((member) => needsCapacity(member, machines));
  return withoutVm.length > 0
    ? [`${namesOf(withoutVm)} had no running VM when this run began. ${IF_NO_CAPACITY}`]
    : [];
}

/** A restore needs every controller. Its `pulumi up` recreates a VM that is gone, but cannot repair one that hangs. */
function silentAdvice({ members, machines, options }: RestoreContext): string[] {
  const silent = members.filter((member) => !member.status && !needsCapacity(member, machines));
  if (silent.length === 0) return [];
  if (reached(members).length === 0)
    return [
      "No controller answered when this command began. If their VMs were running, check your SSH access: docs/operate/networks-and-ssh.md#ssh-access",
      IF_ACCESS_WORKS,
    ];
  const hung = silent.filter((member) => mayBeHung(member, members));
  return [
    hung.length > 0
      ? `${namesOf(hung)} did not answer. ${ifMemberIsDown("continue the restore")}`
      : `${namesOf(silent)} did not answer. \`${toolCommand("status", options)}\` says why.`,
  ];
}

/** How to bring these controllers back without touching a data disk: a line for each, and then what to do if that fails. */
export function bringBackAdvice(
  controllers: readonly (readonly [name: string, machine: Machine])[],
  context: RestoreContext,
): string[] {
  return [
    ...controllers.map(([name, machine]) => firstStep(name, machine, context)),
    ...new Set(controllers.flatMap(([name, machine]) => ifFirstStepFails(name, machine, context) ?? [])),
  ];
}

function ifFirstStepFails(
  name: string,
  machine: Machine,
  { members, options }: RestoreContext,
): string | undefined {
  if (!machine.hasDisk) return undefined;
  if (machine.vmStatus !== "RUNNING") return IF_NO_CAPACITY;
  return members.some((member) => member.controller.name === name && mayBeHung(member, members))
    ? ifMemberIsDown(`run \`${pulumiCommand("up --refresh", options)}\``)
    : IF_ACCESS_WORKS;
}

function firstStep(name: string, machine: Machine, { options, restore }: RestoreContext): string {
  if (machine.vmStatus === null)
    return (
      `The VM of ${name} is gone, but its data disk still exists. Recreate the VM with \`${pulumiCommand("up --refresh", options)}\`, ` +
      "which may then fail for lack of a quorum: docs/operate/member-down.md#a-majority-is-down"
    );
  // The cause may be on this machine, so the first step must not touch the VM. `status` can tell the causes apart.
  if (machine.vmStatus === "RUNNING" && machine.hasDisk)
    return `${name} did not answer, although its VM is running. \`${toolCommand("status", options)}\` says why.`;
  const { problem, advice, command } = stepFor(name, machine, restore.explainsOutage, options);
  return [problem, command && `Run \`${command}\`.`, advice].filter(Boolean).join(" ");
}

/** The command mounts the disk without starting etcd, which a restore may have stopped. A new VM has no mount unit yet. */
export function unmountedAdvice(
  members: readonly Surveyed[],
  { options, machines }: RestoreContext,
): string[] {
  return reached(members)
    .filter(({ controller, status }) => status.data === "unknown" && !isDiskGone(controller.name, machines))
    .map(({ controller: { name }, status }) => {
      if (status.diskStall)
        return `The data disk of ${name} does not answer. \`${toolCommand("status", options)}\` says what to do.`;
      const mount = status.version
        ? toolCommand(`ssh ${name} sudo systemctl start var-lib-etcd.mount`, options)
        : pulumiCommand("up --refresh", options);
      return `The data disk of ${name} is not mounted, or cannot be read. Mount it with \`${mount}\`.`;
    });
}

/** Adds a line to an error's message for the controllers that may keep the restore from finishing. */
export function withWayOut(message: string, context: RestoreContext): string {
  const { members } = context;
  // On a VM that has not been set up, continuing the restore mounts the disk.
  const setUp = members.filter(({ status }) => status?.version);
  return [
    message,
    ...unmountedAdvice(setUp, context),
    ...silentAdvice(context),
    ...backToServiceAdvice(context, commandTo("abort", context)),
  ].join("\n");
}
