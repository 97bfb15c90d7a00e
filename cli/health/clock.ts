// Whether this machine's clock is wrong. The ages of backups and certificates would all be wrong with it.

import { CLOCK_SKEW_MS } from "../../core/limits.ts";
import { formatTime } from "../format.ts";
import { reached, type Surveyed } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";

/**
 * How far this machine's clock is ahead of the controllers', which get their time from Google. It is 0 unless all that
 * have answered differ in the same direction, and the nearest one counts, so that one wrong controller changes nothing.
 * A controller whose clock Google has contradicted is no evidence against this machine's.
 */
export function clockAheadOf(members: readonly Surveyed[], nowMs: number): number {
  const offsets = reached(members).map(({ status: { time, reports } }) =>
    time && reports?.failure?.cause !== "clock" ? nowMs - time * 1000 : 0,
  );
  if (offsets.length === 0) return 0;
  const [least, most] = [Math.min(...offsets), Math.max(...offsets)];
  return least > CLOCK_SKEW_MS ? least : most < -CLOCK_SKEW_MS ? most : 0;
}

/** This is only a reminder, because nothing about the cluster is wrong. */
export function clockFindings({ now, clockAheadMs }: Evidence): Finding[] {
  if (clockAheadMs === 0) return [];
  return [
    {
      id: "clock-differs",
      severity: "reminder",
      problem: `This machine's clock says ${formatTime(new Date(now.getTime() + clockAheadMs))}, but the controllers' clocks say ${formatTime(now)}. This report goes by theirs.`,
      advice:
        "Correct the clock before you run `pulumi up`, which dates new certificates by it: docs/operate/certificates.md#if-a-clock-is-wrong",
    },
  ];
}
