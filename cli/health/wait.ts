import type { ControllerError } from "../../client/errors.ts";
import type { Clock } from "../clock.ts";
import type { StackController } from "../members/stackController.ts";
import { namesOf, type Surveyed, survey } from "../members/survey.ts";
import { Wait } from "../wait.ts";
import { lockHolderOf } from "./service.ts";

export const PAUSE_S = 5;

/** How long a command waits for one member to restart. Replacing a VM takes the longest. */
export const WAIT_LIMIT_S = 900;

/** How often a command repeats a request that another run's restart may have caused to fail. */
export const MAX_RETRIES = 3;

/** Whether the request ended without a result of its own, as it does when another run stops that VM. */
export function isCutOff({ kind, code }: ControllerError): boolean {
  return kind !== "time-limit" && (code === undefined || code === "CHECK_INTERRUPTED");
}

/** Begins a wait for one member to restart. */
export function restartWait(clock: Clock): Wait {
  return new Wait({ limitS: WAIT_LIMIT_S, pauseS: PAUSE_S }, clock);
}

/**
 * Surveys the controllers, but first waits for any member that another run is restarting. A member that is down in the
 * result is therefore down for another reason, or did not come back in time.
 */
export async function surveyBetweenRestarts(
  controllers: readonly StackController[],
  clock: Clock,
  ask: (controllers: readonly StackController[]) => Promise<Surveyed[]> = survey,
): Promise<Surveyed[]> {
  // The lock can expire before its member is back, so the last holder is remembered.
  let lastHolder = "";
  // The controllers answer at different moments, so a lock can be missed just as it is taken or released. Look twice.
  let wait = new Wait({ limitS: PAUSE_S, pauseS: PAUSE_S }, clock);
  for (;;) {
    const members = await ask(controllers);
    const down = members.filter(({ status }) => status?.state !== "serving");
    if (down.length === 0) return members;
    const holder = lockHolderOf(members);
    if (holder && holder !== lastHolder) [lastHolder, wait] = [holder, restartWait(clock)];
    const what = lastHolder ? `another run that is restarting a member (${lastHolder})` : namesOf(down);
    if (!(await wait.pause(what))) return members;
  }
}
