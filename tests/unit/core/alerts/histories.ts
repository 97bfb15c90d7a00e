import * as fc from "fast-check";
import type { Alert } from "../../../../core/alerts/queries.ts";
import { MEMBERS_METRIC, OK_METRIC } from "../../../../core/alerts/reports.ts";
import type { TimeSeries } from "../../../../lab/monitoring/schemas.ts";
import { type Firing, firingByCluster, WATCHED } from "../../../alertRules.ts";
import { IS_SAMPLE } from "../../../sample.ts";

// Turns generated histories into the reports that the controllers would post, and has promtool evaluate them.

const SEED = 20270108;
const MOST_MEMBERS = 7;

/** What a member would report at a time, which has fractions of a minute. Undefined while its VM is down. */
export type Reports = (member: number, minute: number) => Record<string, number> | undefined;

/**
 * A member's timer first runs `offsetS` into the history, and then every 60 to 61 seconds. Each point is stamped when the
 * checks have finished, which takes one of `delaysS` in turn.
 */
const TIMER = fc.record({
  offsetS: fc.nat(59),
  periodS: fc.constantFrom(60, 60.5, 61),
  delaysS: fc.array(fc.nat(15), { minLength: 1, maxLength: 7 }),
});
type Timer = typeof TIMER extends fc.Arbitrary<infer T> ? T : never;

export interface Search<T> {
  readonly cases: fc.Arbitrary<T>;
  /** `npm test` tries a quarter of them. */
  readonly count: number;
  readonly minutes: number;
  readonly alerts: readonly Alert[];
  readonly reports: (one: T) => Reports;
  readonly isRight: (firing: Firing, one: T) => boolean;
}

/** Returns the cases in which the alerts are wrong. They are not shrunk, which would take a run of promtool for each step. */
export async function counterexamples<T>(search: Search<T>): Promise<string[]> {
  const { cases, count, minutes, alerts, reports, isRight } = search;
  const timers = fc.array(TIMER, { minLength: MOST_MEMBERS, maxLength: MOST_MEMBERS });
  const numRuns = IS_SAMPLE ? Math.ceil(count / 4) : count;
  const samples = await fc.sample(fc.noBias(fc.tuple(cases, timers)), { seed: SEED, numRuns });
  const namespaceOf = (index: number) => `case-${index}`;
  const series = samples.flatMap(([one, ofMembers], index) =>
    ofMembers.flatMap((timer, member) => seriesOf(namespaceOf(index), member, timer, reports(one), minutes)),
  );
  const namespaces = samples.map((_, index) => namespaceOf(index));
  const results = firingByCluster(series, { startMs: 0, endMs: minutes * 60_000 }, namespaces, alerts);
  return samples.flatMap(([one], index) => {
    const firing = results[index] ?? {};
    return isRight(firing, one) ? [] : JSON.stringify({ case: one, firing });
  });
}

function seriesOf(
  namespace: string,
  member: number,
  { offsetS, periodS, delaysS }: Timer,
  reports: Reports,
  minutes: number,
): TimeSeries[] {
  const labels = {
    project_id: WATCHED.project,
    ...WATCHED.labels,
    namespace,
    node_id: `controller-${member}`,
  };
  const all = new Map<string, TimeSeries>();
  for (let second = offsetS, run = 0; second < minutes * 60; run++) {
    const values = reports(member, second / 60);
    for (const [check, value] of Object.entries(values ?? {})) {
      const series: TimeSeries = all.get(check) ?? {
        metric:
          check === "members" ? { type: MEMBERS_METRIC, labels: {} } : { type: OK_METRIC, labels: { check } },
        resource: { type: "generic_node", labels },
        points: [],
      };
      all.set(check, series);
      const endTime = new Date((second + (delaysS[run % delaysS.length] ?? 0)) * 1000).toISOString();
      series.points.push({ interval: { endTime }, value: { int64Value: String(value) } });
    }
    // The timer runs as soon as a VM is back, so a restart moves a member's reports within the minute.
    second += values ? periodS : 5;
  }
  return [...all.values()];
}
