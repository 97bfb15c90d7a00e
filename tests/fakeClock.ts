import type { Clock } from "../cli/clock.ts";

/** A clock that moves forward instead of sleeping. */
export class FakeClock implements Clock {
  elapsedS = 0;

  nowS(): number {
    return this.elapsedS;
  }

  async sleep(seconds: number): Promise<void> {
    this.elapsedS += seconds;
  }
}

/** With this export, the module can replace cli/clock.ts in `jest.mock`. */
export const systemClock = new FakeClock();
