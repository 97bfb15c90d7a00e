import { onInterrupt } from "../../client/interruption.ts";
import { progress } from "../terminal.ts";

/** npm passes Ctrl-C on to its child, which then gets it twice. */
const REPEAT_MS = 2_000;

/** Turns Ctrl-C into two stages: the first stops the test so that the clean-up starts, and the second stops the clean-up. */
export class Interruption {
  private readonly testing = new AbortController();
  private readonly cleaning = new AbortController();
  private lastMs = 0;
  private isCleaning = false;

  readonly test = this.testing.signal;
  readonly cleanUp = this.cleaning.signal;

  /** Lets a signal end the process again. */
  readonly end = onInterrupt((signal) => this.onSignal(signal));

  beginCleanUp(): void {
    this.isCleaning = true;
  }

  private onSignal(signal: NodeJS.Signals): void {
    const isRepeat = Date.now() - this.lastMs < REPEAT_MS;
    if (isRepeat) return;
    this.lastMs = Date.now();
    if (!this.test.aborted) {
      this.testing.abort();
      const doing = this.isCleaning ? "Already cleaning up" : "Stopping the current step, then cleaning up";
      progress(`\n${doing}. Press Ctrl-C again to skip the clean-up and leave the resources running.`);
    } else if (signal === "SIGINT") {
      this.cleaning.abort();
      progress("\nSkipping the clean-up. Waiting for the current command to exit.");
    }
  }
}
