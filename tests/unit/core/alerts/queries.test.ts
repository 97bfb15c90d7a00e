import { MEMBERS_METRIC, OK_METRIC } from "../../../../core/alerts/reports.ts";
import type { TimeSeries } from "../../../../lab/monitoring/schemas.ts";
import { firingMinutes, WATCHED } from "../../../alertRules.ts";
import { needs } from "../../../needs.ts";

// The policies' queries in promtool, on made-up reports. promises.test.ts generates further histories, and
// tests/soak/alerts.test.ts uses the reports of a real cluster.

const { test } = needs("promtool");
const LENGTH = 120;
/** The minute in which each fault begins. */
const FAULT = 20;

/** What a member reports in a minute, besides the defaults. Undefined if it is silent. */
type Reports = (member: number, minute: number) => Record<string, number> | undefined;

function seriesOf(reports: Reports, namespace = "etcd"): TimeSeries[] {
  const all = new Map<string, TimeSeries>();
  for (let member = 0; member < 5; member++)
    for (let minute = 0; minute <= LENGTH; minute++) {
      const given = reports(member, minute);
      const values = { serving: 1, "backup-failed": 1, "boot-disk-full": 1, members: 3, ...given };
      if (!given || member >= values.members) continue;
      for (const [check, value] of Object.entries(values)) {
        const labels = {
          project_id: WATCHED.project,
          ...WATCHED.labels,
          namespace,
          node_id: `controller-${member}`,
        };
        const series = all.get(`${member} ${check}`) ?? {
          metric:
            check === "members"
              ? { type: MEMBERS_METRIC, labels: {} }
              : { type: OK_METRIC, labels: { check } },
          resource: { type: "generic_node", labels },
          points: [],
        };
        const endTime = new Date(minute * 60_000).toISOString();
        series.points.push({ interval: { endTime }, value: { int64Value: String(value) } });
        all.set(`${member} ${check}`, series);
      }
    }
  return [...all.values()];
}

const firing = (...series: TimeSeries[][]) =>
  firingMinutes(series.flat(), { startMs: 0, endMs: LENGTH * 60_000 });
const during = (minute: number, start: number, length: number) => minute >= start && minute < start + length;

test.each<[string, Reports]>([
  ["a healthy cluster", () => ({})],
  [
    "a backup that is retried after 40 minutes",
    (_, minute) => ({ "backup-failed": Number(!during(minute, FAULT, 45)) }),
  ],
  [
    "a member whose backup has failed just before it is removed",
    (member, minute) => ({
      members: minute < FAULT ? 5 : 3,
      "backup-failed": Number(member < 4 || minute < FAULT - 4),
    }),
  ],
])("nothing fires for %s", (_, reports) => {
  expect(firing(seriesOf(reports))).toEqual({});
});

test.each<[string, string, number, Reports]>([
  ["down", "the quorum is lost", 10, () => ({ serving: 0 })],
  ["down", "every VM is dead", 10, () => undefined],
  ["member", "one VM is dead", 20, (member) => (member === 1 ? undefined : {})],
  ["member", "one etcd is stopped", 20, (member) => ({ serving: Number(member !== 1) })],
  ["boot-disk-full", "one disk is full", 20, (member) => ({ "boot-disk-full": Number(member !== 1) })],
  ["backup-failed", "one member's backups fail", 80, (member) => ({ "backup-failed": Number(member !== 1) })],
])("%s fires if %s, within %i minutes and for as long as that lasts", (alert, _, limit, fault) => {
  const healthyNeighbour = seriesOf(() => ({}), "staging-etcd");
  const { [alert]: minutes = [], ...others } = firing(
    seriesOf((member, minute) => (minute < FAULT ? {} : fault(member, minute))),
    healthyNeighbour,
  );
  const [first = Number.NaN] = minutes;
  expect(first - FAULT).toBeLessThan(limit);
  expect(minutes).toHaveLength(LENGTH - first + 1);
  expect(Object.keys(others).filter((name) => alert !== "down" || name !== "member")).toEqual([]);
});

test("a member that dies after the cluster has grown to five is reported", () => {
  const reports: Reports = (member, minute) =>
    member === 4 && minute >= 60 ? undefined : { members: minute < FAULT ? 3 : 5 };
  expect(firing(seriesOf(reports)).member?.[0]).toBeLessThan(80);
});

test("down fires before the first up, until a member reports", () => {
  const { down = [] } = firing(seriesOf((_, minute) => (minute < FAULT ? undefined : {})));
  expect([down[0], down.at(-1)]).toEqual([2, FAULT - 1]);
});

test("member stops about half an hour after a long outage has ended", () => {
  const { member = [] } = firing(
    seriesOf((one, minute) => ({ serving: Number(one !== 1 || !during(minute, FAULT, 50)) })),
  );
  expect([member.length, member.at(-1)]).toEqual([FAULT + 50 + 29 - Number(member[0]), FAULT + 50 + 28]);
});

test("nothing fires for a stop of five minutes with the longest gap between good reports", () => {
  // The stop begins just before a report and ends just after one, and the next report's checks take 15 seconds.
  const series = seriesOf((_, minute) => (during(minute, FAULT, 6) ? undefined : { members: 1 }));
  for (const { interval } of series.flatMap(({ points }) => points)) {
    const timeMs = Date.parse(interval.endTime);
    interval.endTime = new Date(timeMs + (timeMs < FAULT * 60_000 ? 55_000 : 70_000)).toISOString();
  }
  expect(firing(series)).toEqual({});
});
