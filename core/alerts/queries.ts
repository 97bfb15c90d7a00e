import { type ClusterLabels, MEMBERS_METRIC, OK_METRIC, RESOURCE_TYPE } from "./reports";

export const ALERTS = ["down", "member", "upkeep"] as const;
export type Alert = (typeof ALERTS)[number];

/** How long a query must have a result before its alert fires. */
export const PENDING_SECONDS = 120;

/** A metric's name in PromQL: https://cloud.google.com/monitoring/promql/promql-mapping */
export function promqlName(metric: string): string {
  return metric.replace("/", ":").replace(/[./]/g, "_");
}

/** The label matchers that select one cluster's reports. */
export function selectorOf(project: string, { location, namespace }: ClusterLabels): string {
  return `monitored_resource="${RESOURCE_TYPE}",project_id="${project}",location="${location}",namespace="${namespace}"`;
}

/**
 * Each query has a result while its alert should fire. They ask whether each member was well at any time in a window. A
 * longer pending time would not do: in a rolling change, some member is down nearly all the time.
 */
export function queriesOf(project: string, labels: ClusterLabels): Record<Alert, string> {
  const cluster = selectorOf(project, labels);
  const ok = (check: string) => `${promqlName(OK_METRIC)}{${cluster},${check}}`;
  const members = `${promqlName(MEMBERS_METRIC)}{${cluster}}[15m]`;
  const serving = (window: string) => `sum(max_over_time(${ok('check="serving"')}[${window}]))`;
  // A series that has just begun, or has nearly left the window, has too few points to show a lasting fault.
  const hasFailed = (check: string, minutes: number) =>
    `(max_over_time(${ok(check)}[${minutes}m]) == 0 and count_over_time(${ok(check)}[${minutes}m]) > ${(2 * minutes) / 3})`;
  return {
    // Without any report, the sum has no value.
    down: `(${serving("5m")} or vector(0)) < 1`,
    // The members of a new cluster begin to report one at a time.
    member: `${serving("15m")} < min(min_over_time(${members})) and max(count_over_time(${members})) > 10`,
    // A restart can interrupt a backup, whose retry may be 40 minutes away.
    upkeep: `min by (check) (${hasFailed('check!="serving",check!="backup-failed"', 15)} or ${hasFailed('check="backup-failed"', 75)})`,
  };
}
