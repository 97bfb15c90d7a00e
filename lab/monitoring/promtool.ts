import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TimeSeries } from "./schemas.ts";

// Evaluates PromQL with Prometheus's own engine. `promtool` does that only in a unit test, so each test here expects no
// result, and the failure lists the real one.

const STEP_S = 10;
/** A single query sees no older points, so this must cover the longest window of the alerts. */
const LOOKBACK_MINUTES = 180;

type Labels = Record<string, string>;

/** A Prometheus alerting rule. */
export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: Labels;
}

/** A span of real time. With `speed`, each of its seconds counts as that many. */
export interface Period {
  readonly startMs: number;
  readonly endMs: number;
  readonly speed?: number;
}

/** https://cloud.google.com/monitoring/promql/promql-mapping */
export function promqlNameOf(type: string): string {
  const [domain = "", ...path] = type.split("/");
  return `${domain}:${path.join("_")}`.replace(/[^\w:]/g, "_");
}

/** Returns the labels of each result that a query has now. */
export function evaluate(series: readonly TimeSeries[], expr: string): Labels[] {
  const endMs = Date.now();
  const period = { startMs: endMs - LOOKBACK_MINUTES * 60_000, endMs };
  return run(series, period, [], expr, [LOOKBACK_MINUTES]).get(LOOKBACK_MINUTES) ?? [];
}

/** Returns the labels of the alerts that fire, for each minute of the period. */
export function firingAlerts(
  series: readonly TimeSeries[],
  rules: readonly Rule[],
  period: Period,
): Labels[][] {
  const length = Math.floor(((period.endMs - period.startMs) * (period.speed ?? 1)) / 60_000) + 1;
  const minutes = Array.from({ length }, (_, minute) => minute);
  const results = run(series, period, rules, 'ALERTS{alertstate="firing"}', minutes);
  return minutes.map((minute) => results.get(minute) ?? []);
}

function run(
  series: readonly TimeSeries[],
  period: Period,
  rules: readonly Rule[],
  expr: string,
  minutes: readonly number[],
): Map<number, Labels[]> {
  const test = {
    interval: `${STEP_S}s`,
    input_series: series.map((one) => inputOf(one, period)),
    promql_expr_test: minutes.map((minute) => ({ expr, eval_time: `${minute * 60}s` })),
  };
  using dir = mkdtempDisposableSync(join(tmpdir(), "promtool-"));
  writeFileSync(join(dir.path, "rules.json"), JSON.stringify({ groups: [{ name: "alerts", rules }] }));
  writeFileSync(
    join(dir.path, "test.json"),
    JSON.stringify({ rule_files: ["rules.json"], evaluation_interval: "1m", tests: [test] }),
  );
  const { status, stderr, error } = spawnSync("promtool", ["test", "rules", "test.json"], {
    cwd: dir.path,
    encoding: "utf8",
  });
  const results = [
    ...(stderr ?? "").matchAll(/time: (?:(\d+)h)?(?:(\d+)m)?(?:0s)?,\n\s+exp: .*\n\s+got: (.*)/g),
  ];
  if (status !== 0 && results.length === 0) throw error ?? new Error(`promtool failed: ${stderr}`);
  return new Map(
    results.map(([, hours = 0, minute = 0, got = ""]) => [
      Number(hours) * 60 + Number(minute),
      labelsIn(got),
    ]),
  );
}

function inputOf({ metric, resource, points }: TimeSeries, { startMs, endMs, speed = 1 }: Period): object {
  const stepAt = (timeMs: number) => Math.floor(((timeMs - startMs) * speed) / 1000 / STEP_S);
  const values = new Map(
    points.map(({ interval, value }) => [stepAt(Date.parse(interval.endTime)), value.int64Value]),
  );
  const labels = Object.entries({ monitored_resource: resource.type, ...resource.labels, ...metric.labels });
  return {
    series: `${promqlNameOf(metric.type)}{${labels.map(([name, value]) => `${name}="${value}"`).join(",")}}`,
    values: Array.from({ length: stepAt(endMs) + 1 }, (_, step) => values.get(step) ?? "_").join(" "),
  };
}

function labelsIn(samples: string): Labels[] {
  return [...samples.matchAll(/\{(.*?)\}/g)].map(([, pairs = ""]) =>
    Object.fromEntries([...pairs.matchAll(/(\w+)="(.*?)"/g)].map(([, name, value]) => [name, value])),
  );
}
