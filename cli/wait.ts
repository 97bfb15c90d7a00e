import { type Clock, systemClock } from "./clock.ts";
import { progress } from "./terminal.ts";

const REMINDER_S = 30;

export interface WaitPolicy {
  /** How long to wait, from the first pause on. The time that the attempts take counts too. */
  readonly limitS: number;
  /** The time between two attempts. */
  readonly pauseS: number;
  /** Ends a pause with an error. */
  readonly signal?: AbortSignal;
}

/** A wait with a time limit, which says what it is waiting for. Call {@link pause} after each attempt that has failed. */
export class Wait {
  private readonly policy: WaitPolicy;
  private readonly clock: Clock;
  private startS: number | undefined;
  private isLastAttempt = false;
  private lastReport = { what: "", atS: 0 };

  constructor(policy: WaitPolicy, clock: Clock = systemClock) {
    this.policy = policy;
    this.clock = clock;
  }

  /**
   * Pauses before the next attempt. The last attempt begins after the limit, so that a slow one cannot end the wait with
   * an outdated answer.
   *
   * @param what completes "Waiting for". It is printed when it changes, and repeated about every 30 seconds.
   * @returns false, without a pause, if the time is up.
   */
  async pause(what: string): Promise<boolean> {
    if (this.isLastAttempt) return false;
    const { limitS, pauseS, signal } = this.policy;
    const atS = this.waitedS();
    if (what !== this.lastReport.what || atS >= this.lastReport.atS + REMINDER_S) {
      progress(`Waiting for ${what}...${atS > 0 ? ` (${atS} s)` : ""}`);
      this.lastReport = { what, atS };
    }
    await this.clock.sleep(pauseS, signal);
    this.isLastAttempt = this.waitedS() >= limitS;
    return true;
  }

  private waitedS(): number {
    this.startS ??= this.clock.nowS();
    return Math.round(this.clock.nowS() - this.startS);
  }
}

interface RetryPolicy extends WaitPolicy {
  /** Completes "Waiting for". */
  readonly what: string;
  /** Which errors to retry. @default all */
  readonly when?: (error: Error) => boolean;
}

/** Retries an operation while a change propagates in Google Cloud. @throws the last error. */
export async function retry<T>(policy: RetryPolicy, run: () => Promise<T>): Promise<T> {
  const { what, when = () => true, signal } = policy;
  const wait = new Wait(policy);
  for (;;) {
    try {
      return await run();
    } catch (error) {
      if (signal?.aborted || !when(error as Error) || !(await wait.pause(what))) throw error;
    }
  }
}
