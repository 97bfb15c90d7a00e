import { withBackup } from "../etcd/backup.ts";
import { controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { settingChanges } from "./changes.ts";
import { type ControllerPlan, controllerPlans } from "./controllerPlan.ts";
import { type DataDisks, replacedDisks } from "./dataDisks.ts";
import { emptiedLabelWarnings } from "./emptiedLabels.ts";
import { missingSafeguardsWarning, unreachableNetworkWarning } from "./firstRun.ts";
import { widenedSubnetProblem } from "./foundations.ts";
import { generationOf, hasDisks, isFounded } from "./generation.ts";
import type { LastRun } from "./lastRun.ts";
import { leftoverChecksumWarning } from "./leftoverChecksum.ts";
import { localSsdWarning } from "./localSsd.ts";
import { lookupProblem, missingImageWarning } from "./lookups.ts";
import { lossLines } from "./losses.ts";
import { DISK_REPLACED, START_CLEARED, WILL_BE_STARTED } from "./messages.ts";
import type { Observed } from "./observed.ts";
import { ownCaWarnings } from "./ownCa.ts";
import { refusalsOf } from "./refusals.ts";
import { regionWarning } from "./region.ts";
import { oldSettingWarnings, pendingBackup, restoredBackups } from "./restore.ts";
import { failedUpdateWarnings } from "./vmDrift.ts";
import { declaredDisk } from "./vmShape.ts";

/** What a run will do to the cluster. It is computed before anything is changed. */
export interface Plan {
  /** The reasons to refuse the run, each with its fix. */
  readonly refusals: readonly string[];
  readonly warnings: readonly string[];
  /** What the run does to the members, one line per change. */
  readonly changes: readonly string[];
  /** The backup that replaces all data before any member starts, or empty if this run restores nothing. */
  readonly backupToRestore: string;
  /** Every backup that will have been restored onto these disks when this run succeeds, oldest first. */
  readonly restoredBackups: readonly string[];
  /** Google Cloud has at least one of the cluster's data disks, so data may exist. */
  readonly hasDisks: boolean;
  /** A run has succeeded with these disks, so no member may bootstrap a new cluster any more. */
  readonly isFounded: boolean;
  /**
   * The CA generation that signed the members' certificates, whose key this run must keep. It is undefined if all
   * members start afresh, in a new cluster or after a restore.
   */
  readonly signingCa?: number | undefined;
  /** Another CA than `caActive` signed in the last successful run, so every certificate needs a new key. */
  readonly isNewCa: boolean;
  /** What to do about a subnet that is wider than `subnetCidr`. Empty if it is not, or if that is unknown. */
  readonly widenedSubnet: string;
  /** Says that the image does not exist any more. The plan accepts that as long as it expects no new VM. */
  readonly missingImage?: string | undefined;
  /** Says that `serviceAccountEmail` does not exist any more. The plan accepts that as long as it changes no VM. */
  readonly missingAccount?: string | undefined;
  /** The URN that the component had in the last successful run, if that run recorded it. */
  readonly lastUrn: string | undefined;
  /** Whether the stack has the outputs of a successful run. */
  readonly hasLastRun: boolean;
  /** Those outputs. */
  readonly lastOutputs: LastRun["outputs"];
  /** See core/plan/generation.ts. */
  readonly generation: number;
  /** In order of the controllers. */
  readonly controllers: readonly ControllerPlan[];
}

/** Plans a run by comparing the observed state with the settings. */
export function planOf(observed: Observed, settings: Settings): Plan {
  const { last } = observed;
  const present: DataDisks = Object.fromEntries(
    Object.entries(observed.controllers).flatMap(([name, { disk }]) => (disk ? [[name, disk]] : [])),
  );
  const declared = Object.fromEntries(
    controllersOf(settings).map((c) => [c.name, declaredDisk(settings, c)]),
  );
  const lost = replacedDisks(present, declared).map((line) => `${line}: ${DISK_REPLACED}`);
  const backupToRestore = pendingBackup(observed, settings);
  const controllers = controllerPlans(observed, settings);
  const losses = lossLines(observed, settings, controllers);
  const widenedSubnet = widenedSubnetProblem(observed, settings);

  return {
    refusals: [
      ...refusalsOf(observed, settings, { present, declared }),
      lookupProblem(observed, settings, controllers),
    ].filter(Boolean),
    warnings: [
      settings.acceptDataLoss && lost.length === 0
        ? "acceptDataLoss is set, but this run replaces no data disk: remove it from the settings"
        : "",
      ...failedUpdateWarnings(observed, settings),
      widenedSubnet,
      missingImageWarning(observed, settings),
      localSsdWarning(observed, settings),
      ...emptiedLabelWarnings(observed, settings),
      leftoverChecksumWarning(last, settings),
      ...ownCaWarnings(observed, settings),
      ...oldSettingWarnings(observed, settings),
      regionWarning(observed, settings),
      unreachableNetworkWarning(observed, settings),
      missingSafeguardsWarning(observed, settings),
    ].filter(Boolean),
    changes: last
      ? [
          ...losses,
          // A change of `restoreFrom` that restores nothing has no effect on the data.
          ...settingChanges(
            backupToRestore ? last.settings : { ...last.settings, restoreFrom: settings.restoreFrom },
            settings,
            observed.late,
          ),
          ...controllerChanges(controllers),
          ...controllers.flatMap((controller) => clearedStartLine(controller, last) || []),
          ...lost,
        ]
      : [...losses, ...lost],
    backupToRestore,
    restoredBackups: withBackup(restoredBackups(observed), backupToRestore),
    hasDisks: hasDisks(observed),
    generation: generationOf(observed),
    isFounded: isFounded(observed),
    signingCa: isFounded(observed) && !backupToRestore ? last?.settings.caActive : undefined,
    isNewCa: (last?.settings.caActive ?? settings.caActive) !== settings.caActive,
    widenedSubnet,
    missingImage: observed.missingImage,
    missingAccount: observed.missingAccount,
    lastUrn: last?.urn,
    hasLastRun: last !== undefined,
    lastOutputs: last?.outputs,
    controllers,
  };
}

function controllerChanges(controllers: readonly ControllerPlan[]): string[] {
  const isFirst = ({ status, losesData }: ControllerPlan) => status !== "running" && !losesData;
  const changed = controllers.filter(({ isChanged }) => isChanged);
  const order = [...changed.filter(isFirst), ...changed.filter((one) => !isFirst(one))].map(
    ({ name }) => name,
  );
  return [
    ...(order.length > 0 ? [`VMs and data disks change in this order: ${order.join(", ")}`] : []),
    ...controllers.flatMap(({ name, drift }) => (drift.length > 0 ? [driftLine(name, drift)] : [])),
    ...controllers.flatMap(({ name, vm }) => (vm?.isStopped ? [`${name}${WILL_BE_STARTED}`] : [])),
  ];
}

/** Without this line, the run after one that has started a VM would update that VM for no visible reason. */
function clearedStartLine({ name, vm }: ControllerPlan, last: LastRun): string {
  const applied = last.vms[name];
  if (!applied?.wasStarted || vm?.instanceId !== applied.instanceId || vm.isStopped) return "";
  return `${name}${START_CLEARED}`;
}

function driftLine(name: string, drift: readonly string[]): string {
  const effect = drift.includes("bootDiskSizeGb")
    ? "replaces the VM, unless you first set bootDiskSizeGb to the size of its boot disk"
    : "stops the VM to revert the change";
  return `${name}: ${drift.join(", ")} changed outside Pulumi; \`pulumi up --refresh\` ${effect}`;
}
