// The alert policies of a cluster. They are not Pulumi resources, because a refresh that Cloud Monitoring refuses would
// then block a repair or a restore.

import { type Alert, PENDING_SECONDS, queriesOf, selectorOf } from "../../core/alerts/queries.ts";
import type { ClusterLabels } from "../../core/alerts/reports.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { earlierPolicies } from "./earlierPolicies.ts";
import type { AlertPolicy, Channel } from "./monitoringApi.ts";

/** A cluster, and what its emails call it. */
export interface Watched {
  readonly project: string;
  readonly labels: ClusterLabels;
  readonly stack: string;
  /** Only in a stack with several clusters. */
  readonly cluster?: string | undefined;
}

// biome-ignore lint/suspicious/noTemplateCurlyInString: Google replaces this variable in each email.
const FAILED_CHECK = "${metric.label.check}";

/** Google's announced price in dollars a month for each place at which a query names a metric. */
const REFERENCE_PRICE = 0.35;

const ANY_SELECTOR = new RegExp(selectorOf('[^"]*', { location: '[^"]*', namespace: '[^"]*' }), "g");

const TEXTS: Record<Alert, { severity: string; title: string; meaning: string }> = {
  down: {
    severity: "CRITICAL",
    title: "etcd is down or silent",
    meaning:
      "For six minutes, or for most of the last 15, no member has reported that it accepts writes. This also fires while the cluster does not exist.",
  },
  member: {
    severity: "ERROR",
    title: "an etcd member is down",
    meaning:
      "A member has been down or silent for 15 minutes, or for most of the last hour, so another fault may cause an outage.",
  },
  upkeep: {
    severity: "WARNING",
    title: "etcd needs attention",
    meaning: `A member reports ${FAILED_CHECK}.`,
  },
};

export function titleOf(alert: Alert, { stack, cluster }: Watched): string {
  return `${stack}${cluster ? `/${cluster}` : ""}: ${TEXTS[alert].title}`;
}

function explanationOf(alert: Alert): string {
  return `${TEXTS[alert].meaning} The fault may come and go, or may have ended by now.`;
}

/** What a cluster's policies cost, in whole dollars a month. */
export function monthlyPrice(): number {
  const queries = Object.values(queriesOf("", { location: "", namespace: "" }));
  // Each reference to a metric has one selector in braces.
  return Math.round(REFERENCE_PRICE * [...queries.join().matchAll(/\{/g)].length);
}

function conditionOf(alert: Alert, { project, labels }: Watched): AlertPolicy["conditions"][number] {
  return {
    displayName: TEXTS[alert].title,
    conditionPrometheusQueryLanguage: {
      query: queriesOf(project, labels)[alert],
      duration: `${PENDING_SECONDS}s`,
      evaluationInterval: "60s",
    },
  };
}

/** The fields of a new policy, other than its channels. */
export function definitionOf(alert: Alert, watched: Watched): object {
  const { stack, cluster } = watched;
  const { severity } = TEXTS[alert];
  const displayName = titleOf(alert, watched);
  return {
    displayName,
    severity,
    userLabels: { etcd_alert: alert, etcd_stack: asLabel(stack) },
    combiner: "OR",
    conditions: [conditionOf(alert, watched)],
    documentation: {
      subject: alert === "upkeep" ? `${displayName}: ${FAILED_CHECK}` : displayName,
      mimeType: "text/markdown",
      content: [
        explanationOf(alert),
        "To see the cause and the next step, run this in the cluster's repository:",
        `\`${toolCommand("status", { stack, cluster })}\``,
        "The guide is docs/operate/incidents.md#find-your-alert",
      ].join("\n\n"),
    },
  };
}

/**
 * The fields that bring a policy of an earlier release up to date. Only the query and our own explanation change, and the
 * condition keeps its ID. Undefined if the query is current, or if the team has edited it.
 */
export function upgradeOf(
  { conditions, documentation }: AlertPolicy,
  alert: Alert,
  { project, labels }: Watched,
): object | undefined {
  // A PromQL condition is always a policy's only one.
  const [condition] = conditions;
  const promql = condition?.conditionPrometheusQueryLanguage;
  // Saving a policy in an editor can change its whitespace, which is not an edit of the query.
  const compact = (query = "") => query.replace(/\s/g, "");
  const earlier = earlierPolicies(alert, project, labels).find(
    ({ query }) => compact(query) === compact(promql?.query),
  );
  if (!earlier) return undefined;
  const query = queriesOf(project, labels)[alert];
  const content = documentation?.content?.replace(earlier.meaning, () => explanationOf(alert));
  return {
    conditions: [{ ...condition, conditionPrometheusQueryLanguage: { ...promql, query } }],
    ...(content && { documentation: { ...documentation, content } }),
  };
}

/**
 * The fields that point a policy at another cluster. Only the selectors and the cluster's name change, so that a team keeps
 * its labels, its text and its edits of the query.
 */
export function redirectionOf(policy: AlertPolicy, alert: Alert, watched: Watched): Partial<AlertPolicy> {
  const { project, labels, stack, cluster } = watched;
  const {
    displayName,
    documentation,
    conditions: [condition],
  } = policy;
  const promql = condition?.conditionPrometheusQueryLanguage;
  const selector = selectorOf(project, labels);
  const edited = promql?.query.replace(ANY_SELECTOR, () => selector);
  const query = edited?.includes(selector) ? edited : queriesOf(project, labels)[alert];
  const title = new RegExp(`^${RegExp.escape(stack)}(/.+?)?: ${TEXTS[alert].title}`);
  const retitled = (text: string) => text.replace(title, () => titleOf(alert, watched));
  const status = new RegExp(`\`${RegExp.escape(toolCommand("status", { stack }))}( --cluster [^\`]+)?\``);
  const { subject, content } = documentation ?? {};
  return {
    displayName: retitled(displayName),
    conditions: [
      promql
        ? { ...condition, conditionPrometheusQueryLanguage: { ...promql, query } }
        : conditionOf(alert, watched),
    ],
    ...(documentation && {
      documentation: {
        ...documentation,
        ...(subject && { subject: retitled(subject) }),
        ...(content && {
          content: content.replace(status, () => `\`${toolCommand("status", { stack, cluster })}\``),
        }),
      },
    }),
  };
}

/**
 * The fields that make a policy notify these channels. A new policy reminds them once a day. An existing one keeps its
 * strategy, and reminds a further channel as often as its first.
 */
export function deliveryTo(channels: readonly string[], policy?: AlertPolicy): object {
  const { alertStrategy, notificationChannels: before = [] } = policy ?? {};
  const added = channels.filter((name) => !before.includes(name));
  const existing = alertStrategy?.notificationChannelStrategy ?? [];
  // Reminders that are missing although the policy has channels were turned off on purpose.
  const daily = before.length === 0 ? [{ notificationChannelNames: [], renotifyInterval: "86400s" }] : [];
  const notificationChannelStrategy = (existing.length > 0 ? existing : daily)
    .map((reminders, index) => ({
      ...reminders,
      notificationChannelNames: [
        ...reminders.notificationChannelNames.filter(
          (name) => channels.includes(name) && !added.includes(name),
        ),
        ...(index === 0 ? added : []),
      ],
    }))
    .filter(({ notificationChannelNames }) => notificationChannelNames.length > 0);
  return { notificationChannels: channels, alertStrategy: { ...alertStrategy, notificationChannelStrategy } };
}

/** Whether the policy's query selects this cluster's reports. A team may have edited the rest of it. */
export function watches({ conditions }: AlertPolicy, project: string, labels: ClusterLabels): boolean {
  return conditions.some((one) =>
    one.conditionPrometheusQueryLanguage?.query.includes(selectorOf(project, labels)),
  );
}

/** Finds the policy for an alert, or else one that has the stack's name and watches another cluster. */
export function findPolicy(
  policies: readonly AlertPolicy[],
  alert: Alert,
  { project, labels, stack }: Watched,
): AlertPolicy | undefined {
  const ofAlert = policies.filter(({ userLabels }) => userLabels.etcd_alert === alert);
  return (
    ofAlert.find((policy) => watches(policy, project, labels)) ??
    ofAlert.find((policy) => hasStackName(policy, stack))
  );
}

export function hasStackName({ userLabels }: AlertPolicy, stack: string): boolean {
  return userLabels.etcd_stack === asLabel(stack);
}

/** Why a channel delivers nothing. Undefined if it works. */
export function faultOf(channel: Channel | undefined): string | undefined {
  if (!channel) return "missing";
  if (!channel.enabled) return "disabled";
  return channel.verificationStatus === "UNVERIFIED" ? "unverified" : undefined;
}

function asLabel(stack: string): string {
  return stack
    .toLowerCase()
    .replace(/[^\w-]/g, "-")
    .slice(0, 63);
}
