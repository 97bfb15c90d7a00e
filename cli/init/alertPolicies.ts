import { ALERTS, type Alert } from "../../core/alerts/queries.ts";
import type { ClusterLabels } from "../../core/alerts/reports.ts";
import type { AlertPolicy, Channel, Monitoring } from "../alerts/monitoringApi.ts";
import {
  definitionOf,
  deliveryTo,
  faultOf,
  findPolicy,
  hasStackName,
  titleOf,
  upgradeOf,
  type Watched,
  watches,
} from "../alerts/policies.ts";
import { onProject } from "../preflight/iam.ts";
import type { Action } from "./action.ts";

// The changes that give each alert of a cluster its policy and a channel.

export const EDITOR_ROLE = "roles/monitoring.editor";

/** Google refuses a query for up to ten minutes after its metric was created. */
const METRIC_IS_NEW = { retryOn: /PromQL metric\(s\) are invalid|Cannot find metric/, retryLimitS: 660 };

/** What the project's Cloud Monitoring has. */
export interface Found {
  readonly policies: readonly AlertPolicy[];
  readonly channels: readonly Channel[];
  /** The clusters that are known to exist. */
  readonly reporting: readonly ClusterLabels[];
}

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
  monitoring: Monitoring,
  clusters: readonly Watched[],
  found: Found,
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
  // A new channel has no name until its action has run.
  let mailbox = mailboxes.find((channel) => !faultOf(channel))?.name;
  let needsAddress = false;
  const changes = slots.flatMap(({ alert, watched, policy }): Action[] => {
    const kept = channelsOf(policy).length > 0 ? channelsOf(policy) : inUse;
    const addsAddress = isOnCall ? !mailboxes.some(({ name }) => kept.includes(name)) : kept.length === 0;
    needsAddress ||= addsAddress;
    const delivery = () => deliveryTo(addsAddress ? [...kept, String(mailbox)] : kept);
    const title = `the alert policy "${titleOf(alert, watched)}"`;
    if (!policy) {
      const create = () =>
        monitoring.create("alertPolicies", { ...definitionOf(alert, watched), ...delivery() });
      return [change(monitoring, `Create ${title}`, "alertPolicies.create", create)];
    }
    const upgrade = upgradeOf(policy, alert, watched);
    const repairs = [
      !watches(policy, watched.project, watched.labels) && {
        what: "watch this cluster",
        fields: () => definitionOf(alert, watched),
      },
      !!upgrade && { what: "use this release's query", fields: () => upgrade },
      !policy.enabled && { what: "be enabled", fields: () => ({ enabled: true }) },
      (addsAddress || channelsOf(policy).length === 0) && {
        what: addsAddress ? `notify ${address}` : "notify the same channels as the cluster's other policies",
        fields: delivery,
      },
    ].filter((repair) => repair !== false);
    if (repairs.length === 0) return [];
    const update = () =>
      monitoring.update(policy.name, Object.assign({}, ...repairs.map(({ fields }) => fields())));
    const purpose = repairs.map(({ what }) => what).join(" and ");
    return [change(monitoring, `Change ${title} to ${purpose}`, "alertPolicies.update", update)];
  });
  const createChannel = change(
    monitoring,
    `Create a channel that emails ${address}`,
    "notificationChannels.create",
    async () => {
      const channel = { type: "email", displayName: address, labels: { email_address: address } };
      mailbox = await monitoring.create("notificationChannels", channel);
    },
  );
  return { actions: [...(needsAddress && !mailbox ? [createChannel] : []), ...changes], needsAddress };
}

/**
 * Before the first report, Google has to know the metrics, or it refuses the queries. A descriptor alone may not be enough,
 * and turning that validation off would keep a cluster that never reports from ever alerting.
 */
export function createMetrics(monitoring: Monitoring, location: string): Action {
  const create = () => monitoring.createMetrics(location);
  const action = change(
    monitoring,
    "Create the metrics that the controllers report",
    "timeSeries.create",
    create,
  );
  // Google refuses a point while it is still creating the metric.
  return { ...action, retryOn: /TimeSeries could not be written/ };
}

/** Another stack's file may imply the same labels, so the name has to match too. Other policies may use the channels. */
export function deletePolicies(
  monitoring: Monitoring,
  { project, labels, stack }: Watched,
  found: Found,
): Action[] {
  return found.policies
    .filter((policy) => hasStackName(policy, stack) && watches(policy, project, labels))
    .map(({ name, displayName }) =>
      change(monitoring, `Delete the alert policy "${displayName}"`, "alertPolicies.delete", () =>
        monitoring.delete(name),
      ),
    );
}

/** A policy with the stack's name is left over from another region or prefix, unless the cluster that it watches exists. */
function ownPolicy({ policies, reporting }: Found, alert: Alert, watched: Watched): AlertPolicy | undefined {
  const { project, labels } = watched;
  const isFree = (policy: AlertPolicy) =>
    watches(policy, project, labels) || !reporting.some((other) => watches(policy, project, other));
  return findPolicy(policies.filter(isFree), alert, watched);
}

function change(
  { project }: Monitoring,
  title: string,
  permission: string,
  perform: () => Promise<unknown>,
): Action {
  const permissions = [`monitoring.${permission}`];
  const needs = { on: onProject(project), role: EDITOR_ROLE, permissions, isCertain: true };
  return { title, perform, needs, ...METRIC_IS_NEW };
}
