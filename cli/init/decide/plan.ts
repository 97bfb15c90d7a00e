// Puts the parts together. Everything in this folder is a pure function of the goal and the facts.

import { checkCapacity } from "../../preflight/capacity.ts";
import { type CheckResult, notChecked } from "../../preflight/checkResult.ts";
import { observed } from "../../preflight/fact.ts";
import { checkPermissions } from "../../preflight/permissions.ts";
import { checkOrganisation, type Use } from "../../preflight/policies.ts";
import { rolesOf } from "../../preflight/roles.ts";
import type { RawSettings } from "../../preflight/stackFile.ts";
import { clusterUses } from "../../preflight/uses.ts";
import type { Facts } from "../facts/facts.ts";
import type { Goal } from "../goal/goal.ts";
import { canSee } from "../goal/localProject.ts";
import type { Action } from "./action.ts";
import { planAlerts } from "./alerts/alerts.ts";
import { deployerScopeOf, type Situation, situationOf } from "./answers/situation.ts";
import { enableOtherApis } from "./apis.ts";
import { planBackups } from "./backups/backups.ts";
import { withOtherWays } from "./backups/choice.ts";
import { planBackupListing } from "./backups/listing.ts";
import { findEarlierBackups } from "./backups/ownership.ts";
import { planGitHub } from "./github/github.ts";
import { nextSteps } from "./nextSteps.ts";
import { checkOnCallRecord, planOnCall } from "./onCall.ts";
import { planOsLogin } from "./osLogin.ts";
import { type Joined, joined } from "./part.ts";
import { checkOtherProjects, planCopy } from "./stack/copy.ts";
import { checkProgram } from "./stack/program.ts";
import { planRelease } from "./stack/release.ts";
import { stackActions, turnOnBackups } from "./stack/stackActions.ts";
import { planStateBucket } from "./state/bucket.ts";
import { planKey } from "./state/key.ts";
import { planVmAccount } from "./vmAccount.ts";

export interface Plan {
  readonly results: readonly CheckResult[];
  /** Undefined if a problem, such as a missing login, prevents finding out what to do, or cannot be forced. */
  readonly actions?: readonly Action[];
  /** What to print once the actions have succeeded, which ends with `Next:`. */
  readonly next?: string;
}

/** A plan before the check of what could forbid it. */
export interface Draft extends Joined {
  readonly zones: readonly string[] | undefined;
  /** The settings that the stack is to get: those of the parts, and for a new stack those of the goal. */
  readonly newSettings: RawSettings;
  readonly uses: readonly Use[];
}

/** Decides what is missing, and what would stop `pulumi up`. @throws Error if the flags do not fit the stack. */
export function decide(goal: Goal, facts: Facts): Plan {
  const situation = situationOf(goal, facts);
  const { access } = situation;
  const draft = draftOf(situation);
  const results = [
    ...access.results,
    ...checkPermissions(access.member, draft.needs, facts.permissions),
    ...checkOrganisation(access.project, draft.uses, facts.orgPolicies[goal.project] ?? {}),
    ...draft.results,
    ...checkOtherProjects(situation),
    ...checkProgram(situation),
    ...uncheckedSettings(goal),
  ];
  if (draft.cannotBeForced) return { results };
  return { results, actions: draft.actions, next: nextSteps(situation, draft, results) };
}

export function draftOf(situation: Situation): Draft {
  const { project, settings, local, hasResources, backupChoice } = situation;
  const account = planVmAccount(situation);
  const beforeStack = [planRelease(situation), planStateBucket(situation), planKey(situation)];
  const afterStack = [
    planOsLogin(situation),
    backupChoice.isUnasked ? withOtherWays(situation, account) : account,
    planOnCall(situation),
    planGitHub(situation),
    planBackups(situation),
    findEarlierBackups(situation),
    planBackupListing(situation),
    planAlerts(situation),
    planCopy(situation),
  ];
  const setup = joined([...beforeStack, ...afterStack]);
  const parts = joined([setup, checkOnCallRecord(situation, setup.needsPeopleFor)]);
  const newSettings = { ...(hasResources ? {} : situation.newSettings), ...parts.settings };
  const capacity = capacityOf(situation);
  const zones = capacity.zones ?? situation.zones;
  const actions = [
    ...enableOtherApis(situation),
    ...joined(beforeStack).actions,
    // The stack's file names the controllers' account before it is created. Otherwise the run after an interrupted
    // one could not tell that account from another cluster's.
    ...stackActions(situation, situation, newSettings, zones),
    ...joined(afterStack).actions,
    ...turnOnBackups(situation, newSettings),
    ...parts.lastActions,
  ];

  // The state's parts know whether their bucket and key exist, and add those needs themselves.
  const scope = { ...deployerScopeOf(situation), stateBucket: undefined, key: undefined };
  const needs = [
    ...rolesOf("deployer", scope).filter(({ role }) => !actions.some(({ grants }) => grants === role)),
    ...parts.needs,
    ...actions.flatMap((action) => action.needs ?? []),
  ];
  const serviceAccountEmail = (scope.isAccountNamed && scope.vmAccount) || "";
  // The checks know nothing of arguments in a program's code, and policies do not apply to resources that exist.
  const isGuess = !canSee(local) || hasResources;
  const uses = [
    ...clusterUses(project, { ...settings, serviceAccountEmail, zones: zones ?? settings.zones }).map(
      (use) => ({ ...use, isGuess }),
    ),
    ...actions.flatMap((action) => action.uses ?? []),
  ];
  const results = [...capacity.results, ...parts.results];
  return { ...parts, actions, results, zones, newSettings, needs, uses };
}

function capacityOf({
  project,
  settings,
  zones,
  local,
  hasResources,
  facts,
}: Situation): ReturnType<typeof checkCapacity> {
  if (hasResources)
    return {
      results: [
        notChecked("Zones and quotas", "the stack already has resources, which count against the quotas"),
      ],
    };
  const cluster = {
    projectId: project,
    settings,
    zones,
    machineTypes: [settings.machineType],
    isGuess: !canSee(local),
  };
  return checkCapacity(cluster, observed(facts.capacity, "The region"));
}

function uncheckedSettings({ settings }: Goal): CheckResult[] {
  return settings.diskKmsKey
    ? [notChecked("Permissions", "whether Compute Engine's service agent may use diskKmsKey")]
    : [];
}
