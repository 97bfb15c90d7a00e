import type { Lab } from "./lab.ts";
import { Workload, type WorkloadOptions } from "./workload.ts";

/**
 * Stops the clients, prints their summary, and expects that no acknowledged write was lost: the history is
 * linearizable, the revision never decreased, and the cluster ID never changed.
 *
 * @param limits `longestGapMs` is the longest acceptable time without an acknowledged write. With "unlimited", the
 * test does not check availability, and the gap is only printed.
 */
export async function expectNothingLost(
  workload: Workload,
  what: string,
  limits: { readonly longestGapMs: number | "unlimited" },
): Promise<void> {
  const summary = await workload.stop();
  const verdict = await workload.check();
  const { acknowledgedWrites, unknownWrites, longestWriteGapMs, durationMs } = summary;
  process.stderr.write(
    `${what}: ${acknowledgedWrites} acknowledged writes in ${Math.round(durationMs / 1000)} s, ${unknownWrites} of ` +
      `unknown outcome, longest time without one ${longestWriteGapMs} ms (at ${summary.longestWriteGapAt})\n`,
  );
  expect(verdict).toMatchObject({ holds: true, violations: [], undecided: [] });
  expect(acknowledgedWrites).toBeGreaterThan(100);
  if (limits.longestGapMs !== "unlimited") expect(longestWriteGapMs).toBeLessThan(limits.longestGapMs);
  expect(summary.clusters).toHaveLength(1);
  expect(summary.revisionWentBack).toBe(false);
}

/** Operations per second for hour-long runs. On two cores, a higher rate would starve the run itself. */
export const RATE_OF_A_MATRIX = 12;

/** Starts clients that write and read until {@link expectNothingLost}. */
export function startClients(lab: Lab, options: WorkloadOptions = {}): Promise<Workload> {
  return Workload.start(lab, { rate: 40, seconds: 3000, ...options });
}
