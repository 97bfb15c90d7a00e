import { progress } from "../terminal.ts";
import { duration, type StepResult } from "./report.ts";
import { CommandError } from "./runChild.ts";
import type { Step } from "./steps.ts";
import { type Writer, writesBetween } from "./writer.ts";

const HEARTBEAT_MS = 60_000;
/** An election takes seconds. If a second VM stopped while one was down, the pause would be longer than this. */
const LONGEST_PAUSE_MS = 60_000;

/** What the steps need from the writer. */
export type Writes = Pick<Writer, "writes" | "nextWrite">;

/** Runs steps, prints their progress to stderr, and records their results. */
export class StepRunner {
  private readonly total: number;
  readonly results: StepResult[] = [];

  constructor(total: number) {
    this.total = total;
  }

  /** Runs the steps until one fails. Each must end with a cluster that takes writes. */
  async test(steps: readonly Step[], signal: AbortSignal, writer: Writes): Promise<void> {
    for (const step of steps) {
      if (this.results.every(({ status }) => status === "passed")) await this.run(step, signal, writer);
      else this.results.push({ title: step.title, status: "not run" });
    }
  }

  /** Runs all steps, even after one has failed, and returns whether they all passed. */
  async cleanUp(steps: readonly Step[], signal: AbortSignal): Promise<boolean> {
    for (const step of steps) {
      if (signal.aborted) this.results.push({ title: step.title, status: "not run" });
      else await this.run(step, signal);
    }
    return this.results.slice(-steps.length).every(({ status }) => status === "passed");
  }

  private async run({ title, hasDowntime, run }: Step, signal: AbortSignal, writer?: Writes): Promise<void> {
    progress(`[${this.results.length + 1}/${this.total}] ${title}`);
    const startMs = Date.now();
    const elapsed = () => Math.round((Date.now() - startMs) / 1000);
    const heartbeat = setInterval(
      () => progress(`  still running after ${duration(elapsed())}`),
      HEARTBEAT_MS,
    );
    // The writer starts at the end of the first step.
    const wasWriting = (writer?.writes.length ?? 0) > 0;
    const measure = () =>
      writer && wasWriting ? writesBetween(writer.writes, startMs, Date.now()) : undefined;
    let outcome: Pick<StepResult, "status" | "remark" | "error" | "output">;
    try {
      signal.throwIfAborted();
      const remark = await run();
      await writer?.nextWrite(signal);
      const pauseMs = measure()?.longestPauseMs ?? 0;
      if (!hasDowntime && pauseMs > LONGEST_PAUSE_MS)
        throw new Error(
          `no write was acknowledged for ${Math.round(pauseMs / 1000)} s: the cluster lost its quorum, or this machine lost its connection`,
        );
      outcome = { status: "passed", ...(remark ? { remark } : {}) };
    } catch (error) {
      const output = error instanceof CommandError ? { output: error.output } : {};
      outcome = signal.aborted
        ? { status: "interrupted" }
        : { status: "failed", error: (error as Error).message, ...output };
    }
    clearInterval(heartbeat);
    const writes = measure();
    this.results.push({ title, ...outcome, seconds: elapsed(), ...(writes ? { writes } : {}) });
    progress(`  ${outcome.status} after ${duration(elapsed())}${outcome.error ? `: ${outcome.error}` : ""}`);
  }
}
