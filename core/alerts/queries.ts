import { type ClusterLabels, MEMBERS_METRIC, OK_METRIC, RESOURCE_TYPE } from "./reports.ts";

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
 * Each query has a result while its alert should fire. It has one clause for a fault that lasts, and one for a fault that
 * comes and goes. The second counts good reports, because an average would ignore the minutes in which a member is silent.
 *
 * Google's engine has not run these queries yet, so they keep to a few basic functions and operators.
 */
export function queriesOf(project: string, labels: ClusterLabels): Record<Alert, string> {
  const cluster = selectorOf(project, labels);
  const ok = (check: string) => `${promqlName(OK_METRIC)}{${cluster},${check}}`;
  const serving = ok('check="serving"');
  const members = `${promqlName(MEMBERS_METRIC)}{${cluster}}`;
  const [backups, otherChecks] = [ok('check="backup-failed"'), ok('check!="serving",check!="backup-failed"')];
  return {
    down: anyOf(
      // Without any report, the sum has no value. A stop of five minutes can leave seven minutes between two good reports.
      `(sum(${over("max", serving, 6)}) or vector(0)) < 1`,
      // A new cluster has few good reports too, so a member must have served more than 13 minutes ago.
      `max(${over("sum", serving, 15)}) < 7 and sum(${over("sum", serving, 30)}) > sum(${over("sum", serving, 13)})`,
    ),
    // These judge each member over a window. A longer pending time would not do, because some member is down nearly all the
    // time in a rolling change. Both wait for enough reports, because a new cluster's members begin one at a time.
    member: anyOf(
      `sum(${over("max", serving, 15)}) < min(${over("min", members, 15)}) and max(${over("count", members, 15)}) > 10`,
      `(sum(${over("max", serving, 60)} and ${over("sum", serving, 60)} > 29) or vector(0)) < min(${over("min", members, 60)}) and max(${over("count", members, 60)}) > 50`,
    ),
    // A restart can interrupt a backup, whose retry may be 40 minutes away.
    upkeep: `min by (check) (${anyOf(alwaysFails(otherChecks, 15), mostlyFails(otherChecks, 60), alwaysFails(backups, 75), mostlyFails(backups, 180))})`,
  };
}

// A series that has just begun, or has nearly left the window, has too few points to show a fault, so both count them.

function alwaysFails(check: string, minutes: number): string {
  return `${over("max", check, minutes)} == 0 and ${over("count", check, minutes)} > ${(2 * minutes) / 3}`;
}

function mostlyFails(check: string, minutes: number): string {
  const [mostPasses, fewestReports] = [0.45, 0.85].map((share) => Math.round(share * minutes));
  return `${over("sum", check, minutes)} < ${mostPasses} and ${over("count", check, minutes)} > ${fewestReports}`;
}

function over(aggregation: "min" | "max" | "sum" | "count", series: string, minutes: number): string {
  return `${aggregation}_over_time(${series}[${minutes}m])`;
}

function anyOf(...clauses: string[]): string {
  return clauses.map((clause) => `(${clause})`).join(" or ");
}
