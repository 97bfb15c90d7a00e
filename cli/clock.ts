import { setTimeout as sleep } from "node:timers/promises";

/** What a wait needs to know of time. Tests use a clock that moves forward instead of sleeping. */
export interface Clock {
  /** Seconds since some fixed moment. Correcting the machine's clock does not change it. */
  nowS(): number;
  sleep(seconds: number, signal?: AbortSignal): Promise<unknown>;
}

export const systemClock: Clock = {
  nowS: () => performance.now() / 1000,
  sleep: (seconds, signal) => sleep(seconds * 1000, undefined, { signal }),
};
