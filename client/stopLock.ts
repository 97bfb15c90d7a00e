import type { ControllerClient } from "./controller.ts";

/** remote/cluster/stop_rule.py has the same warning. */
export const LOCK_NOT_RELEASED =
  "the stop lock could not be released, so no other member can be stopped until it expires in two minutes";

/**
 * Asks these controllers in turn to release the stop lock, and returns whether one has. A controller that answers over SSH
 * may still be unable to reach etcd, as a new VM is until it has its certificates.
 */
export async function releaseStopLock(
  holder: string,
  controllers: readonly Pick<ControllerClient, "ask">[],
): Promise<boolean> {
  for (const controller of controllers) {
    const answer = await controller.ask("unlock", { holder }).catch(() => undefined);
    if (answer?.isReleased) return true;
  }
  return false;
}
