// What earlier releases wrote into the alert policies. A policy does not record its release, so only the exact text tells
// an outdated query from one that a team has edited. When a query changes, add the last release's here.

import { type Alert, promqlName, selectorOf } from "../../core/alerts/queries.ts";
import { type ClusterLabels, MEMBERS_METRIC, OK_METRIC } from "../../core/alerts/reports.ts";

export interface EarlierPolicy {
  readonly query: string;
  /** The email's first paragraph. */
  readonly meaning: string;
}

export function earlierPolicies(alert: Alert, project: string, labels: ClusterLabels): EarlierPolicy[] {
  const cluster = selectorOf(project, labels);
  const ok = `${promqlName(OK_METRIC)}{${cluster}`;
  const members = `${promqlName(MEMBERS_METRIC)}{${cluster}}[15m]`;
  const others = `${ok},check!="serving",check!="backup-failed"}[15m]`;
  const backups = `${ok},check="backup-failed"}[75m]`;
  // The policies of format ad2c6bb3 miss a fault that comes and goes.
  const ofFirstFormat: Record<Alert, EarlierPolicy> = {
    down: {
      query: `(sum(max_over_time(${ok},check="serving"}[5m])) or vector(0)) < 1`,
      meaning:
        "For five minutes, no member has reported that it accepts writes. This also fires while the cluster does not exist.",
    },
    member: {
      query: `sum(max_over_time(${ok},check="serving"}[15m])) < min(min_over_time(${members})) and max(count_over_time(${members})) > 10`,
      meaning: "A member has been down or silent for 15 minutes, so another fault may cause an outage.",
    },
    upkeep: {
      query: `min by (check) ((max_over_time(${others}) == 0 and count_over_time(${others}) > 10) or (max_over_time(${backups}) == 0 and count_over_time(${backups}) > 50))`,
      // biome-ignore lint/suspicious/noTemplateCurlyInString: Google replaces this variable in each email.
      meaning: "A member reports ${metric.label.check}.",
    },
  };
  return [ofFirstFormat[alert]];
}
