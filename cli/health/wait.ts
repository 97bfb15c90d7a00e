import { setTimeout as sleep } from "node:timers/promises";
import type { ControllerError } from "../../client/errors";
import type { StackController } from "../members/stackController";
import { type Surveyed, serving, survey } from "../members/survey";
import { progress } from "../terminal";
import { lockHolderOf } from "./service";

export const PAUSE_S = 5;

/** How long a command waits for one member to restart. Replacing a VM takes the longest. */
export const WAIT_LIMIT_S = 900;

/** How often a command repeats a request that another run's restart may have caused to fail. */
export const MAX_RETRIES = 3;

/** Whether the request ended without a result of its own, as it does when another run stops that VM. */
export function isCutOff({ kind, code }: ControllerError): boolean {
  return kind !== "time-limit" && (code === undefined || code === "CHECK_INTERRUPTED");
}

/** Waits for some seconds. Tests use one that returns at once. */
export type Pause = (seconds: number) => Promise<unknown>;
export const pauseFor: Pause = (seconds) => sleep(seconds * 1000);

/**
 * Surveys the controllers, but first waits for any member that another run is restarting. A member that is down in the
 * result is therefore down for another reason, or did not come back in time.
 */
export async function surveyBetweenRestarts(
  controllers: readonly StackController[],
  pause: Pause,
  ask: (controllers: readonly StackController[]) => Promise<Surveyed[]> = survey,
): Promise<Surveyed[]> {
  // The lock can expire before its member is back, so the last holder is remembered.
  let lastHolder = "";
  for (let waited = 0; ; waited += PAUSE_S) {
    const members = await ask(controllers);
    if (serving(members).length === members.length) return members;
    const holder = lockHolderOf(members);
    if (holder && holder !== lastHolder) {
      progress(`Waiting for another run that is restarting a member (${holder})`);
      [lastHolder, waited] = [holder, 0];
    }
    // The controllers answer at different moments, so a lock can be missed just as it is taken or released. Look twice.
    if (waited >= (lastHolder ? WAIT_LIMIT_S : PAUSE_S)) return members;
    await pause(PAUSE_S);
  }
}
