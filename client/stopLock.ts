import type { ControllerClient } from "./controller";

/** The controllers give the same advice: see remote/cluster/live_cluster.py. */
const NO_ANSWER =
  "the stop lock could not be released, because no controller answered over SSH. " +
  "It expires within two minutes, and until then no other member is stopped";

/**
 * Releases the stop lock through the first of these controllers that answers, which tries every member.
 *
 * @returns a warning if the lock may still be held, and otherwise an empty string.
 */
export async function releaseStopLock(
  holder: string,
  controllers: readonly Pick<ControllerClient, "ask">[],
): Promise<string> {
  for (const controller of controllers) {
    const answer = await controller.ask("unlock", { holder }).catch(() => undefined);
    if (answer) return answer.warning;
  }
  return NO_ANSWER;
}
