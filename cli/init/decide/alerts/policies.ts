import { ALERTS, type Alert } from "../../../../core/alerts/queries.ts";
import type { AlertPolicy } from "../../../alerts/monitoringApi.ts";
import {
  definitionOf,
  faultOf,
  findPolicy,
  hasStackName,
  titleOf,
  upgradeOf,
  type Watched,
  watches,
} from "../../../alerts/policies.ts";
import { installerNeed } from "../../../preflight/roles.ts";
import type { MonitoringFacts } from "../../facts/facts.ts";
import { type Action, type MonitoringEffect, NEW_CHANNEL } from "../action.ts";

// The changes that give each alert of a cluster its policy and a channel.

/** Google refuses a query for up to ten minutes after its metric was created. */
const METRIC_IS_NEW = { retryOn: /PromQL metric\(s\) are invalid|Cannot find metric/, retryLimitS: 660 };

const PERMISSIONS: Readonly<Record<MonitoringEffect["kind"], string>> = {
  createMetrics: "timeSeries.create",
  createChannel: "notificationChannels.create",
  createAlertPolicy: "alertPolicies.create",
  updateAlertPolicy: "alertPolicies.update",
  deleteAlertPolicy: "alertPolicies.delete",
};

/** Who is to get the emails. */
export interface Recipient {
  readonly address: string | undefined;
  /** If not, the address is the login's own, which is used only when the policies have no channel at all. */
  readonly isOnCall: boolean;
}

export interface PolicyChanges {
  readonly actions: readonly Action[];
  /** Whether some policy gets the recipient's address, which must then be known. */
  readonly needsAddress: boolean;
}

/** Keeps the channels that a policy has, and gives a new policy those of the others. */
export function policyChanges(
  project: string,
  clusters: readonly Watched[],
  found: MonitoringFacts,
  { address, isOnCall }: Recipient,
): PolicyChanges {
  const slots = clusters.flatMap((watched) =>
    ALERTS.map((alert) => ({ alert, watched, policy: ownPolicy(found, alert, watched) })),
  );
  const channelsOf = (policy: AlertPolicy | undefined) =>
    found.channels.flatMap(({ name }) => (policy?.notificationChannels.includes(name) ? name : []));
  const inUse = [...new Set(slots.flatMap(({ policy }) => channelsOf(policy)))];
  const mailboxes = found.channels.filter(
    ({ labels }) => address && labels.email_address?.toLowerCase() === address.toLowerCase(),
  );
  const mailbox = mailboxes.find((channel) => !faultOf(channel))?.name;
  let needsAddress = false;
  const changes = slots.flatMap(({ alert, watched, policy }): Action[] => {
    const kept = channelsOf(policy).length > 0 ? channelsOf(policy) : inUse;
    const addsAddress = isOnCall ? !mailboxes.some(({ name }) => kept.includes(name)) : kept.length === 0;
    needsAddress ||= addsAddress;
    const channels = addsAddress ? [...kept, mailbox ?? NEW_CHANNEL] : kept;
    const title = `the alert policy "${titleOf(alert, watched)}"`;
    if (!policy) {
      const fields = definitionOf(alert, watched);
      return [change(project, `Create ${title}`, { kind: "createAlertPolicy", fields, channels })];
    }
    const upgrade = upgradeOf(policy, alert, watched);
    const lacksChannel = addsAddress || channelsOf(policy).length === 0;
    const repairs = [
      !watches(policy, watched.project, watched.labels) && {
        what: "watch this cluster",
        fields: definitionOf(alert, watched),
      },
      !!upgrade && { what: "use this release's query", fields: upgrade },
      !policy.enabled && { what: "be enabled", fields: { enabled: true } },
      lacksChannel && {
        what: addsAddress ? `notify ${address}` : "notify the same channels as the cluster's other policies",
        fields: {},
      },
    ].filter((repair) => repair !== false);
    if (repairs.length === 0) return [];
    const fields = Object.assign({}, ...repairs.map((repair) => repair.fields));
    const update = { name: policy.name, fields, channels: lacksChannel ? channels : undefined };
    const purpose = repairs.map(({ what }) => what).join(" and ");
    return [change(project, `Change ${title} to ${purpose}`, { kind: "updateAlertPolicy", ...update })];
  });
  const createChannel = change(project, `Create a channel that emails ${address}`, {
    kind: "createChannel",
    address: String(address),
  });
  return { actions: [...(needsAddress && !mailbox ? [createChannel] : []), ...changes], needsAddress };
}

/**
 * Before the first report, Google has to know the metrics, or it refuses the queries. A descriptor alone may not be enough,
 * and turning that validation off would keep a cluster that never reports from ever alerting.
 */
export function createMetrics(project: string, location: string): Action {
  const action = change(project, "Create the metrics that the controllers report", {
    kind: "createMetrics",
    location,
  });
  // Google refuses a point while it is still creating the metric.
  return { ...action, retryOn: /TimeSeries could not be written/ };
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
    ...METRIC_IS_NEW,
  };
}
