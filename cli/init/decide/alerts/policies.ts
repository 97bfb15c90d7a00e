import { ALERTS, type Alert } from "../../../../core/alerts/queries.ts";
import type { AlertPolicy, Channel } from "../../../alerts/monitoringApi.ts";
import {
  definitionOf,
  deliveryTo,
  findPolicy,
  hasStackName,
  redirectionOf,
  titleOf,
  upgradeOf,
  type Watched,
  watches,
} from "../../../alerts/policies.ts";
import { installerNeed } from "../../../preflight/roles.ts";
import type { MonitoringFacts } from "../../facts/facts.ts";
import { type Action, type MonitoringEffect, newChannel } from "../action.ts";
import { channelsFor, mailboxOf, type Recipients } from "./recipients.ts";

// The changes that give each alert of a cluster its policy and a channel.

const TEMPORARY_ERRORS = [
  // Google refuses a query for up to ten minutes after its metric was created, and a point while it is creating the metric.
  /PromQL metric\(s\) are invalid|Cannot find metric|TimeSeries could not be written/,
  // It answers 409 while it is applying another change in the project.
  /Too many concurrent edits|Could not fulfill the request/,
];
const RETRIES = {
  retryOn: new RegExp(TEMPORARY_ERRORS.map(({ source }) => source).join("|")),
  retryLimitS: 660,
};

const PERMISSIONS: Readonly<Record<MonitoringEffect["kind"], string>> = {
  createMetrics: "timeSeries.create",
  createChannel: "notificationChannels.create",
  createAlertPolicy: "alertPolicies.create",
  updateAlertPolicy: "alertPolicies.update",
  deleteAlertPolicy: "alertPolicies.delete",
};

export interface PolicyChanges {
  readonly actions: readonly Action[];
  /** The addresses that some policy starts to notify. */
  readonly added: readonly string[];
  /** Whether some policy would have no channel without {@link Recipients.fallback}. */
  readonly usesFallback: boolean;
  /** The existing channels that the policies notify after these changes. */
  readonly channels: readonly Channel[];
}

/** Keeps the channels that a policy has, and gives a new policy those of the others. */
export function policyChanges(
  project: string,
  clusters: readonly Watched[],
  found: MonitoringFacts,
  { named, fallback }: Recipients,
): PolicyChanges {
  const policies = clusters.flatMap((watched) =>
    ALERTS.map((alert) => ({ alert, watched, policy: ownPolicy(found, alert, watched) })),
  );
  const channelsOf = (policy: AlertPolicy | undefined) =>
    found.channels.filter(({ name }) => policy?.notificationChannels.includes(name));
  const inUse = [...new Set(policies.flatMap(({ policy }) => channelsOf(policy)))];
  const slots = policies.map((slot) => {
    const own = channelsOf(slot.policy);
    const kept = own.length > 0 ? own : inUse;
    const added =
      kept.length > 0 ? named.filter((address) => channelsFor(address, kept).length === 0) : fallback;
    const channels = [
      ...kept.map(({ name }) => name),
      ...added.map((address) => mailboxOf(address, found.channels)?.name ?? newChannel(address)),
    ];
    return { ...slot, added, channels, lacksChannel: added.length > 0 || own.length === 0 };
  });
  const added = [...new Set(slots.flatMap((slot) => slot.added))];
  const creations = added
    .filter((address) => !mailboxOf(address, found.channels))
    .map((address) =>
      change(project, `Create a channel that emails ${address}`, { kind: "createChannel", address }),
    );
  return {
    actions: [...creations, ...slots.flatMap(changeFor)],
    added,
    usesFallback: slots.length > 0 && inUse.length === 0,
    channels: found.channels.filter(({ name }) => slots.some(({ channels }) => channels.includes(name))),
  };
}

/** One alert of one cluster, and whom its policy is to notify. */
interface Slot {
  readonly alert: Alert;
  readonly watched: Watched;
  readonly policy: AlertPolicy | undefined;
  readonly added: readonly string[];
  readonly channels: readonly string[];
  readonly lacksChannel: boolean;
}

function changeFor({ alert, watched, policy, added, channels, lacksChannel }: Slot): Action[] {
  const { project, labels } = watched;
  const title = `the alert policy "${titleOf(alert, watched)}"`;
  if (!policy) {
    const fields = { ...definitionOf(alert, watched), ...deliveryTo(channels) };
    return [change(project, `Create ${title}`, { kind: "createAlertPolicy", fields })];
  }
  const redirection = !watches(policy, project, labels) && redirectionOf(policy, alert, watched);
  const upgrade = upgradeOf({ ...policy, ...redirection }, alert, watched);
  const repairs = [
    redirection && { what: "watch this cluster", fields: redirection },
    !!upgrade && { what: "use this release's query", fields: upgrade },
    !policy.enabled && { what: "be enabled", fields: { enabled: true } },
    lacksChannel && {
      what: `notify ${added.join(", ") || "the same channels as the cluster's other policies"}`,
      fields: deliveryTo(channels, policy),
    },
  ].filter((repair) => repair !== false);
  if (repairs.length === 0) return [];
  const fields = Object.assign({}, ...repairs.map((repair) => repair.fields));
  const purpose = repairs.map(({ what }) => what).join(" and ");
  return [
    change(project, `Change ${title} to ${purpose}`, {
      kind: "updateAlertPolicy",
      name: policy.name,
      fields,
    }),
  ];
}

/**
 * Google has to know both metrics, or it refuses the queries. A point of one says nothing about the other, because a write
 * can fail in part. A descriptor alone may not be enough, and turning that validation off would keep a cluster that never
 * reports from ever alerting.
 */
export function createMetrics(project: string, location: string): Action {
  return change(project, "Create the metrics that the controllers report, unless they exist", {
    kind: "createMetrics",
    location,
  });
}

/** Another stack's file may imply the same labels, so the name has to match too. Other policies may use the channels. */
export function deletePolicies({ project, labels, stack }: Watched, found: MonitoringFacts): Action[] {
  return found.policies
    .filter((policy) => hasStackName(policy, stack) && watches(policy, project, labels))
    .map(({ name, displayName }) =>
      change(project, `Delete the alert policy "${displayName}"`, { kind: "deleteAlertPolicy", name }),
    );
}

/** A policy with the stack's name is left over from another region or prefix, unless the cluster that it watches exists. */
function ownPolicy(
  { policies, reporting }: MonitoringFacts,
  alert: Alert,
  watched: Watched,
): AlertPolicy | undefined {
  const { project, labels } = watched;
  const isFree = (policy: AlertPolicy) =>
    watches(policy, project, labels) || !reporting.some((other) => watches(policy, project, other));
  return findPolicy(policies.filter(isFree), alert, watched);
}

function change(project: string, title: string, effect: MonitoringEffect): Action {
  return {
    title,
    effect,
    needs: installerNeed(`monitoring.${PERMISSIONS[effect.kind]}`, project),
    ...RETRIES,
  };
}
