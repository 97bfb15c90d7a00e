import { randomUUID } from "node:crypto";
import { ControllerError } from "../../client/errors.ts";
import type { Reached } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import { onEach } from "./steps.ts";

/**
 * One run's right to change the controllers. A controller obeys only the run that claimed it last, so anyone can take
 * over a restore that was killed, and a run that has been overtaken can no longer stop etcd or remove a marker.
 */
export interface Claim {
  /** Goes with every request that changes a controller. */
  readonly run: string;
  readonly members: readonly Reached[];
}

/**
 * Claims the controllers one at a time and in order, so that of two runs that begin together, one gets all of them.
 *
 * @throws Error if a controller's records have changed since it was surveyed, for example while the confirmation waited.
 */
export async function claimControllers(members: readonly Reached[]): Promise<Claim> {
  const run = randomUUID();
  for (const member of members) {
    const { fingerprint } = member.status.restore;
    await onEach([member], (controller) => controller.ask("claim-restore", { run, fingerprint }));
  }
  return { run, members };
}

/**
 * Removes the marker, and any copy of the backup that was not used. The data is safe by now, so a failure only warns.
 *
 * @throws Error if another run has taken over, because this one then no longer knows which data the members have.
 */
export async function endRestore({ run, members }: Claim): Promise<void> {
  await onEach(members, (controller) =>
    controller.ask("end-restore", { run }).catch((error: Error) => {
      if (error instanceof ControllerError && error.code === "RESTORE_IN_PROGRESS") throw error;
      progress(
        `warning: the restore's marker is still on ${controller.name}, and \`status\` says how to remove it: ${error.message}`,
      );
    }),
  );
}
