import { definitionOf } from "../cli/alerts/policies.ts";
import { ALERTS, type Alert } from "../core/alerts/queries.ts";
import { firingAlerts, type Period, type Rule } from "../lab/monitoring/promtool.ts";
import { AlertPolicy, type TimeSeries } from "../lab/monitoring/schemas.ts";

export const WATCHED = {
  project: "etcd-lab",
  labels: { location: "us-west1", namespace: "etcd" },
  stack: "lab",
};

/** The minutes in which each alert fires. The alert for upkeep is listed by its check. */
export type Firing = Record<string, number[]>;

/** The condition of a policy that `init` creates, as a Prometheus rule. */
function ruleOf(alert: Alert, namespace: string): Rule {
  const definition = definitionOf(alert, { ...WATCHED, labels: { ...WATCHED.labels, namespace } });
  const { conditions } = AlertPolicy.pick({ conditions: true }).loose().parse(definition);
  const { query, duration } = conditions[0].conditionPrometheusQueryLanguage;
  return { alert, expr: query, for: duration, labels: { namespace } };
}

/** Evaluates these alerts for each of several clusters, in one run of promtool. */
export function firingByCluster(
  series: readonly TimeSeries[],
  period: Period,
  namespaces: readonly string[],
  alerts: readonly Alert[],
): Firing[] {
  const rules = namespaces.flatMap((namespace) => alerts.map((alert) => ruleOf(alert, namespace)));
  const byMinute = firingAlerts(series, rules, period);
  return namespaces.map((own) => {
    const minutes: Firing = {};
    for (const [minute, firing] of byMinute.entries())
      for (const { namespace, alertname = "", check = alertname } of firing)
        if (namespace === own) minutes[check] = [...(minutes[check] ?? []), minute];
    return minutes;
  });
}

export function firingMinutes(series: readonly TimeSeries[], period: Period): Firing {
  return firingByCluster(series, period, [WATCHED.labels.namespace], ALERTS)[0] ?? {};
}
