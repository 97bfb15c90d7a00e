import * as fc from "fast-check";
import { ALERTS } from "../../../../core/alerts/queries.ts";
import type { Firing } from "../../../alertRules.ts";
import { needs } from "../../../needs.ts";
import { IS_SAMPLE } from "../../../sample.ts";
import { counterexamples, type Reports } from "./histories.ts";

// What docs/operate/monitoring.md promises, on generated histories. Each test is one run of promtool.

const { describe } = needs("promtool");

const SIZE = fc.constantFrom(1, 3, 5, 7);
const SIZE_WITH_SPARE = fc.constantFrom(3, 5, 7);
/** Whether a member that is down says so, is silent, or does each in some minutes. */
const SILENCE = fc.oneof(fc.constant([false]), fc.constant([true]), fc.array(fc.boolean(), { minLength: 2 }));

/** A time in minutes, in steps of six seconds. Many are the longest that is allowed. */
const upTo = (most: number) =>
  fc.oneof(
    fc.constant(most),
    fc.nat(10 * most).map((tenths) => tenths / 10),
  );
const range = (length: number) => Array.from({ length }, (_, index) => index);
const someOf = (length: number, count: number) =>
  fc.shuffledSubarray(range(length), { minLength: count, maxLength: count });
const during = (minute: number, start: number, length: number) => minute >= start && minute < start + length;
const firesIn = (minutes: number[] = [], start: number, length: number) =>
  minutes.some((minute) => during(minute, start, length));
const isQuiet = (firing: Firing) => Object.keys(firing).length === 0;

/** The reports of a cluster whose members are down whenever `isDown` says so. */
function cluster(
  size: number,
  silence: readonly boolean[],
  isDown: (member: number, minute: number) => boolean,
): Reports {
  return (member, minute) => {
    const serves = !isDown(member, minute);
    const isSilent = !serves && silence[(member + Math.floor(minute)) % silence.length];
    return member >= size || isSilent ? undefined : { members: size, serving: Number(serves) };
  };
}

/** A fault that pauses for `pause` minutes in every `period`, and so lasts at least 60% of the time. */
const flapping = (longestPeriod: number) =>
  fc.integer({ min: 3, max: longestPeriod }).chain((period) =>
    fc.record({
      period: fc.constant(period),
      pause: fc.integer({ min: 1, max: Math.floor(0.4 * period) }),
    }),
  );

describe(IS_SAMPLE ? "a smaller search, of one history in four" : "the whole search", () => {
  test("down fires if no member serves in any 11 of 15 minutes, however young the cluster is", async () => {
    const wrong = await counterexamples({
      cases: fc.record({ size: SIZE, silence: SILENCE, start: upTo(18), good: someOf(15, 4) }),
      count: 100,
      minutes: 36,
      alerts: ["down"],
      reports: ({ size, silence, start, good }) =>
        cluster(
          size,
          silence,
          (_, minute) => during(minute, start, 15) && !good.includes(Math.floor(minute - start)),
        ),
      isRight: ({ down }, { start }) => firesIn(down, start, 18),
    });
    expect(wrong).toEqual([]);
  });

  test("down fires within 15 minutes if the quorum exists for one minute in five to seven, and does not stop", async () => {
    const wrong = await counterexamples({
      cases: fc.record({ size: SIZE, silence: SILENCE, period: fc.integer({ min: 5, max: 7 }) }),
      count: 10,
      minutes: 70,
      alerts: ["down"],
      reports: ({ size, silence, period }) =>
        cluster(size, silence, (_, minute) => minute >= 20 && minute % period >= 1),
      isRight: ({ down = [] }) => down.filter((minute) => minute >= 35).length === 36,
    });
    expect(wrong).toEqual([]);
  });

  test("member fires within an hour if a member is down most of the time, and down does not", async () => {
    const wrong = await counterexamples({
      cases: fc.record({
        size: SIZE_WITH_SPARE,
        silence: SILENCE,
        start: upTo(55),
        fault: fc.oneof(fc.constant({ period: 15, pause: 1 }), flapping(20)),
      }),
      count: 15,
      minutes: 115,
      alerts: ["down", "member"],
      reports: ({ size, silence, start, fault: { period, pause } }) =>
        cluster(
          size,
          silence,
          (member, minute) => member === 1 && minute >= start && (minute - start) % period >= pause,
        ),
      isRight: ({ down, member }, { start }) => !down && firesIn(member, start, 60),
    });
    expect(wrong).toEqual([]);
  });

  test.each([
    ["data-disk-full", 60, 20],
    ["backup-failed", 180, 60],
  ])("%s fires within %i minutes if it fails most of the time", async (check, limit, longestPeriod) => {
    const wrong = await counterexamples({
      cases: fc.record({ start: upTo(limit / 2), fault: flapping(longestPeriod) }),
      count: 8,
      minutes: 1.5 * limit + 3,
      alerts: ["upkeep"],
      reports:
        ({ start, fault: { period, pause } }) =>
        (member, minute) =>
          member < 3
            ? { [check]: Number(member !== 1 || minute < start || (minute - start) % period < pause) }
            : undefined,
      isRight: (firing, { start }) => firesIn(firing[check], start, limit + 3),
    });
    expect(wrong).toEqual([]);
  });

  test("nothing fires for a new cluster once it serves, nor for a first backup that needs a retry", async () => {
    const wrong = await counterexamples({
      cases: fc.record({
        size: SIZE,
        firstReports: fc.array(upTo(8), { minLength: 7 }),
        wait: upTo(4),
        retry: upTo(45),
      }),
      count: 8,
      minutes: 170,
      alerts: ALERTS,
      reports:
        ({ size, firstReports, wait, retry }) =>
        (member, minute) =>
          member >= size || minute < Number(firstReports[member])
            ? undefined
            : {
                members: size,
                serving: Number(minute >= 8 + wait),
                "backup-failed": Number(!during(minute, 8 + wait, retry)),
              },
      // Until then, the cluster is down or does not exist.
      isRight: (firing, { wait }) => !firesIn(Object.values(firing).flat(), 10 + wait, Infinity),
    });
    expect(wrong).toEqual([]);
  });

  test("nothing fires for a rolling change that restarts or replaces each VM", async () => {
    const wrong = await counterexamples({
      cases: fc.record({
        size: SIZE_WITH_SPARE,
        silence: SILENCE,
        start: upTo(55),
        outage: upTo(14),
        pause: upTo(1),
      }),
      count: 15,
      minutes: 165,
      alerts: ["down", "member"],
      reports: ({ size, silence, start, outage, pause }) =>
        cluster(size, silence, (member, minute) =>
          during(minute, 2 + start + member * (outage + pause), outage),
        ),
      isRight: isQuiet,
    });
    expect(wrong).toEqual([]);
  });

  test("nothing fires for a planned stop of at most five minutes", async () => {
    const wrong = await counterexamples({
      cases: fc.record({ size: SIZE, silence: SILENCE, start: upTo(50), outage: upTo(5) }),
      count: 25,
      minutes: 70,
      alerts: ["down", "member"],
      reports: ({ size, silence, start, outage }) =>
        cluster(size, silence, (_, minute) => during(minute, 2 + start, outage)),
      isRight: isQuiet,
    });
    expect(wrong).toEqual([]);
  });

  test("nothing fires while a cluster grows or shrinks, whether its members or their declared number change first", async () => {
    const wrong = await counterexamples({
      cases: fc.record({
        sizes: fc.shuffledSubarray([1, 3, 5, 7], { minLength: 2, maxLength: 2 }),
        start: upTo(55),
        changes: fc.array(upTo(12), { minLength: 7 }),
      }),
      count: 15,
      minutes: 135,
      alerts: ["down", "member"],
      reports:
        ({ sizes: [before = 0, after = 0], start, changes }) =>
        (member, minute) => {
          const members = minute < 2 + start + Number(changes[member]) ? before : after;
          return member < members ? { members, serving: 1 } : undefined;
        },
      isRight: isQuiet,
    });
    expect(wrong).toEqual([]);
  });
});
