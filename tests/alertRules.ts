import { definitionOf } from "../cli/alerts/policies";
import { ALERTS } from "../core/alerts/queries";
import { firingAlerts, type Period } from "../lab/monitoring/promtool";
import { AlertPolicy, type TimeSeries } from "../lab/monitoring/schemas";

export const WATCHED = {
  project: "etcd-lab",
  labels: { location: "us-west1", namespace: "etcd" },
  stack: "lab",
};

/** The conditions of the policies that `init` creates, as Prometheus rules. */
const RULES = ALERTS.map((alert) => {
  const { conditions } = AlertPolicy.pick({ conditions: true }).loose().parse(definitionOf(alert, WATCHED));
  const { query, duration } = conditions[0].conditionPrometheusQueryLanguage;
  return { alert, expr: query, for: duration };
});

/** The minutes of the period in which each alert fires. The alert for upkeep is listed by its check. */
export function firingMinutes(series: readonly TimeSeries[], period: Period): Record<string, number[]> {
  const minutes: Record<string, number[]> = {};
  for (const [minute, alerts] of firingAlerts(series, RULES, period).entries())
    for (const { alertname = "", check = alertname } of alerts)
      minutes[check] = [...(minutes[check] ?? []), minute];
  return minutes;
}
