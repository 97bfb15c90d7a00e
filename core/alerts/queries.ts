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
  const wasOk = (check: string, window: string) =>
    `max_over_time(${promqlName(OK_METRIC)}{${cluster},${check}}[${window}])`;
  const declared = `min(min_over_time(${promqlName(MEMBERS_METRIC)}{${cluster}}[15m]))`;
  // A restart can interrupt a backup, whose retry may be 40 minutes away.
  const backups = wasOk('check="backup-failed"', "1h");
  return {
    // Without any report, the sum has no value.
    down: `(sum(${wasOk('check="serving"', "5m")}) or vector(0)) < 1`,
    member: `sum(${wasOk('check="serving"', "15m")}) < ${declared}`,
    upkeep: `min by (check) (${wasOk('check!="serving",check!="backup-failed"', "15m")} or ${backups}) == 0`,
  };
}
