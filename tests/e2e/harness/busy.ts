import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "./cluster.ts";
import type { Lab } from "./lab.ts";
import { Workload, type WorkloadOptions } from "./workload.ts";

/** The load of a busy control plane. At a tenth of this rate, an election seldom drops a request. */
const BUSY: WorkloadOptions = { clients: 24, rate: 600, keys: 24 };

/** How long the clients run before and after a change, so that they see the whole of the first and last pause. */
const MARGIN_MS = 3000;

/** How long a change took, and what clients noticed of it. */
export interface Disturbance {
  readonly ms: number;
  readonly elections: number;
  readonly requests: number;
  readonly failedWrites: number;
  readonly failedReads: number;
  /** The longest time without a successful write. */
  readonly longestPauseMs: number;
}

/** Makes a change while busy clients read and write. */
export async function whileBusy(lab: Lab, change: () => PromiseLike<unknown>): Promise<Disturbance> {
  const cluster = new Cluster(lab);
  const clients = await Workload.start(lab, BUSY);
  const measure = async () => {
    await sleep(MARGIN_MS);
    const term = await cluster.raftTerm();
    const began = performance.now();
    await change();
    const ms = performance.now() - began;
    await sleep(MARGIN_MS);
    return { ms, elections: (await cluster.raftTerm()) - term };
  };
  const measured = await measure().catch(async (error: unknown) => {
    await clients.stop();
    throw error;
  });
  const { puts, cas, gets, unknownWrites, failedReads, longestWriteGapMs } = await clients.stop();
  const requests = puts + cas + gets;
  return {
    ...measured,
    requests,
    failedWrites: unknownWrites,
    failedReads,
    longestPauseMs: longestWriteGapMs,
  };
}

/** Adds up several changes. The longest pause is the longest of any. */
export function totalOf(changes: readonly Disturbance[]): Disturbance {
  const sum = (field: keyof Disturbance) => changes.reduce((total, change) => total + change[field], 0);
  return {
    ms: sum("ms"),
    elections: sum("elections"),
    requests: sum("requests"),
    failedWrites: sum("failedWrites"),
    failedReads: sum("failedReads"),
    longestPauseMs: Math.max(0, ...changes.map(({ longestPauseMs }) => longestPauseMs)),
  };
}

export function describeDisturbance(changes: readonly Disturbance[]): string {
  const { elections, requests, failedWrites, failedReads, longestPauseMs } = totalOf(changes);
  return (
    `${elections} elections in ${changes.length} changes; ${failedWrites} writes and ${failedReads} reads ` +
    `of ${requests} requests failed; longest pause ${longestPauseMs} ms`
  );
}
