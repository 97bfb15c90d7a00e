import { type CheckResult, notChecked, ok } from "../preflight/checkResult.ts";
import { clusterNeeds } from "../preflight/needs.ts";
import { checkPermissions } from "../preflight/permissions.ts";
import { checkCapacity, checkOrganisation } from "../preflight/preflight.ts";
import type { RawSettings } from "../preflight/stackFile.ts";
import type { Login } from "../preflight/tools.ts";
import { clusterUses } from "../preflight/uses.ts";
import { type Action, enableApis, type Part } from "./action.ts";
import { inspectAlerts, wantsAlerts } from "./alerts.ts";
import { USE_ANOTHER_STACK } from "./backend.ts";
import { inspectBackupListing } from "./backupListing.ts";
import { inspectBackupSetup } from "./defaultBackups.ts";
import { inspectGitHub } from "./github/github.ts";
import type { Goal } from "./goal.ts";
import type { Access } from "./lookUpApis.ts";
import { inspectOnCall, peopleOnCall } from "./onCall.ts";
import { inspectOsLogin } from "./osLogin.ts";
import { inspectRelease } from "./release.ts";
import { stackActions, turnOnBackups } from "./stackActions.ts";
import { inspectBucket, type StateBucket } from "./stateBucket.ts";
import { inspectKey } from "./stateKey.ts";

export interface Inventory {
  readonly results: readonly CheckResult[];
  /** Undefined if a problem, such as a missing login, prevents finding out what to do, or cannot be forced. */
  readonly actions?: readonly Action[];
  readonly zones?: readonly string[] | undefined;
  readonly hasResources?: boolean;
  /** The settings that the stack is to get: those of the parts, and for a new stack those of the goal. */
  readonly newSettings?: RawSettings;
  readonly notes?: readonly string[];
  readonly afterUp?: readonly string[];
  readonly pullRequest?: Part["pullRequest"];
  readonly earlierBackups?: string | undefined;
}

/** Finds out what is missing, and what would stop `pulumi up`. Changes nothing. */
export async function takeInventory(goal: Goal, access: Access): Promise<Inventory> {
  const { project, settings, local, backend } = goal;
  const { login, otherApis } = access;
  if (!login) return { results: access.results };

  const projectNumber = access.project?.projectNumber;
  const [state, key, osLogin, people] = await Promise.all([
    inspectState(goal, login, projectNumber),
    "bucket" in backend ? inspectKey(backend, login) : undefined,
    inspectOsLogin(goal, login),
    peopleOnCall(goal),
  ]);
  // Creating a second stack of this name would hide the first one's state, and the cluster with it.
  if ("bucket" in backend && backend.isBucketGuessed && state.resources === undefined)
    throw new Error(
      `Pulumi.${local.stack}.yaml has a KMS key, so the stack has been created before. But Pulumi.${local.stack}.env does not say where its state is, and gs://${backend.bucket} ` +
        (state.unreadable ? `could not be read: ${state.unreadable.message}\n` : "does not have it. ") +
        `Nothing was changed. Give --bucket with the bucket that has the state, even if that is ${backend.bucket}. For a new stack, name the bucket to create it in`,
    );
  const hasResources = !!state.resources;
  if (hasResources && goal.formerRegion)
    throw new Error(
      `--region: got ${settings.region}, but stack ${local.stack} has resources in ${goal.formerRegion}. ${USE_ANOTHER_STACK}`,
    );

  // A stack that has been created before may have resources that this login cannot see yet.
  const mayExist = !!state.unreadable && !!local.secretsProvider;
  const isNewStack = !hasResources && !mayExist;
  const { bucket, vmAccount, backups } = await inspectBackupSetup(goal, {
    login,
    hasResources,
    isNewStack,
    onCall: people,
    hasAlerts: isNewStack && wantsAlerts(goal, isNewStack),
  });
  const [capacity, release, github, listing, onCall, alerts] = await Promise.all([
    inspectCapacity(goal, hasResources),
    inspectRelease(goal, hasResources),
    goal.github && inspectGitHub(goal.github, { settings, projectNumber, vmAccount }),
    inspectBackupListing({ ...goal, backups: bucket }, login),
    inspectOnCall(goal, people, { login, vmAccount, setsUpBucket: !!bucket }),
    inspectAlerts(goal, { login, hasResources, isNewStack, vmAccount }),
  ]);
  const beforeStack: Part[] = [release, state, key ?? {}];
  const afterStack: Part[] = [osLogin, vmAccount, onCall, github ?? {}, backups, listing, alerts];
  const parts = [...beforeStack, ...afterStack];
  const newSettings: RawSettings = Object.assign(
    {},
    hasResources ? {} : goal.newSettings,
    ...parts.map((part) => part.settings),
  );
  const zones = capacity.zones ?? goal.zones;
  const actions = [
    ...(otherApis.length > 0 ? [enableApis(otherApis, project)] : []),
    ...beforeStack.flatMap((part) => part.actions ?? []),
    // The stack's file names the controllers' account before it is created. Otherwise the run after an interrupted
    // one could not tell that account from another cluster's.
    ...stackActions({ ...goal, newSettings }, state.resources, zones, mayExist),
    ...afterStack.flatMap((part) => part.actions ?? []),
    ...turnOnBackups({ ...goal, newSettings }, state.resources),
    ...parts.flatMap((part) => part.lastActions ?? []),
  ];
  // An account that is yet to be created is checked as if the program created it, which takes the same roles.
  const cluster = { ...settings, serviceAccountEmail: vmAccount.isNew ? "" : vmAccount.email };
  const needs = [
    ...clusterNeeds(project, cluster).filter(({ role }) => !actions.some(({ grants }) => grants === role)),
    ...parts.flatMap((part) => part.needs ?? []),
    ...actions.flatMap((action) => action.needs ?? []),
  ];
  // The checks know nothing of arguments in a program's code, and policies do not apply to resources that exist.
  const isGuess = !local.readsStackFile || hasResources;
  const uses = [
    ...clusterUses(project, { ...cluster, zones: zones ?? settings.zones }).map((use) => ({
      ...use,
      isGuess,
    })),
    ...actions.flatMap((action) => action.uses ?? []),
  ];
  const checked = await Promise.all([
    checkPermissions(login, needs),
    checkOrganisation(project, access, uses),
  ]);
  const results = [
    ...access.results,
    ...checked.flat(),
    ...capacity.results,
    ...parts.flatMap((part) => part.results ?? []),
    ...uncheckedSettings(goal),
  ];
  if (parts.some((part) => part.cannotBeForced)) return { results };
  const notes = parts.flatMap((part) => part.notes ?? []);
  const afterUp = parts.flatMap((part) => part.afterUp ?? []);
  const { earlierBackups } = backups;
  return {
    results,
    actions,
    zones,
    hasResources,
    newSettings,
    notes,
    afterUp,
    earlierBackups,
    pullRequest: github?.pullRequest,
  };
}

async function inspectState(
  goal: Goal,
  login: Login,
  projectNumber: string | undefined,
): Promise<StateBucket> {
  const { backend } = goal;
  if ("bucket" in backend) return inspectBucket(goal, backend, login, projectNumber);
  const where = backend.isInPulumiCloud ? "Pulumi Cloud" : "its backend";
  const result = ok(
    "State",
    `the stack ${backend.name} stays in ${where}, so it needs no bucket and no KMS key`,
  );
  return { resources: backend.resources, results: [result] };
}

async function inspectCapacity(
  { project, settings, zones, local }: Goal,
  hasResources: boolean,
): ReturnType<typeof checkCapacity> {
  if (hasResources) {
    const why = "the stack already has resources, which count against the quotas";
    return { results: [notChecked("Zones and quotas", why)] };
  }
  return checkCapacity({
    projectId: project,
    settings,
    zones,
    machineTypes: [settings.machineType],
    isGuess: !local.readsStackFile,
  });
}

function uncheckedSettings({ local, settings }: Goal): CheckResult[] {
  const assumed = `your program does not call stackSettings(), so the checks assume ${settings.machineType} and sshReach iap`;
  return [
    ...(local.readsStackFile ? [] : [notChecked("Settings", assumed)]),
    ...(settings.diskKmsKey
      ? [notChecked("Permissions", "whether Compute Engine's service agent may use diskKmsKey")]
      : []),
  ];
}
