import { randomBytes } from "node:crypto";
import { type ControllerError, describeReason } from "../../client/errors.ts";
import type { MemberStatus } from "../../client/requests.ts";
import { LOCK_NOT_RELEASED, releaseStopLock } from "../../client/stopLock.ts";
import { type Target, toolCommand } from "../../core/toolCommand.ts";
import { type Clock, systemClock } from "../clock.ts";
import { defineCommand, withRouteOptions } from "../command.ts";
import { confirmedSurvey } from "../health/gatherEvidence.ts";
import { pathFindings, requireQuorumWithout } from "../health/paths.ts";
import {
  isCutOff,
  MAX_RETRIES,
  PAUSE_S,
  restartWait,
  surveyBetweenRestarts,
  WAIT_LIMIT_S,
} from "../health/wait.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import { leaderLast, reached, requireControllers, survey, whyNotServing } from "../members/survey.ts";
import { openAndAnnounce } from "../stack/index.ts";
import { out, progress, sayIfInterrupted } from "../terminal.ts";

export const reboot = defineCommand({
  name: "reboot",
  summary: "reboot the controllers that need it, one at a time",
  description: `Reboots the controllers that \`status\` and \`verify\` report as due, such as after a kernel update: one at a time, the leader last, and only while all other members are healthy. If it is interrupted, run it again.

Exit code: 0 done, 1 failed.`,
  failureCode: 1,
  flags: withRouteOptions,
  async run(options) {
    await runReboot(options, requireControllers(controllersIn(openAndAnnounce(options), options)));
    return 0;
  },
});

/** @throws Error saying where it stopped. */
export async function runReboot(
  target: Target,
  controllers: readonly StackController[],
  clock: Clock = systemClock,
): Promise<void> {
  const members = await surveyBetweenRestarts(controllers, clock, confirmedSurvey);
  const silent = members.filter(({ status }) => !status);
  if (silent.length > 0)
    throw new Error(
      [...whyNotServing(silent), `Run \`${toolCommand("status", target)}\` for details.`].join("\n"),
    );
  for (const { problem } of pathFindings({ members })) out(`Warning: ${problem}\n`);
  // Distinguishes this run's lock from that of another reboot.
  const run = `reboot-${randomBytes(4).toString("hex")}`;
  for (const { controller, status } of leaderLast(reached(members))) {
    if (status.rebootReasons.length === 0) continue;
    const { name } = controller;
    requireQuorumWithout(name, members);
    const holder = `${run}/${name}`;
    out(`${name}: restarting (${status.rebootReasons.join("; ")})\n`);
    const { rebootReasons } = await sayIfInterrupted(
      `If ${name} is rebooting, it comes back by itself. Run reboot again to finish.`,
      () => restartInTurn(controller, holder, clock).then(() => waitUntilBack(controller, clock)),
    );
    const others = controllers.filter((other) => other !== controller);
    if (!(await releaseStopLock(holder, [controller, ...others]))) progress(`warning: ${LOCK_NOT_RELEASED}`);
    out(`${name}: healthy again\n`);
    // Stop if the reboot did not help, because it would not help the other controllers either.
    if (rebootReasons.length > 0)
      throw new Error(`${name} was rebooted, but still needs a reboot: ${rebootReasons.join("; ")}`);
  }
  out("No controller needs a reboot.\n");
}

/**
 * Waits while another run holds the lock. That run may reboot the same controller, which cuts the connection to it and
 * leaves nothing to do.
 */
async function restartInTurn(controller: StackController, holder: string, clock: Clock): Promise<void> {
  const { name } = controller;
  let failures = 0;
  const wait = restartWait(clock);
  for (;;) {
    const verdict = await controller.ask("reboot", { holder }).catch((error: ControllerError) => error);
    const hasFailed = verdict instanceof Error;
    if (!hasFailed && verdict.warning) progress(`warning: ${name}: ${verdict.warning}`);
    if (!hasFailed && verdict.answer === "yes") {
      // A request that arrives while the VM shuts down may get no answer until its time limit.
      await clock.sleep(PAUSE_S);
      return;
    }
    if (hasFailed) failures++;
    // Unlike a defragmentation, this request is short, so a time limit means that the VM went down under it.
    const isTransient = hasFailed
      ? failures <= MAX_RETRIES && (isCutOff(verdict) || verdict.kind === "time-limit")
      : verdict.answer === "wait";
    const what = hasFailed
      ? `an answer from ${name} (${verdict.message})`
      : "another run that is stopping a member";
    if (!isTransient || !(await wait.pause(what)))
      throw new Error(
        `${name} was not restarted:\n${hasFailed ? verdict.message : verdict.reasons.map(describeReason).join("\n")}`,
      );
    if ((await waitUntilBack(controller, clock)).rebootReasons.length === 0) return;
  }
}

/** A member still serves for a moment after its reboot was ordered, and does not answer while the VM reboots. */
async function waitUntilBack(controller: StackController, clock: Clock): Promise<MemberStatus> {
  const { name } = controller;
  const wait = restartWait(clock);
  for (;;) {
    const seen = await survey([controller]);
    const status = seen[0]?.status;
    if (status?.state === "serving" && !status.isRebooting) return status;
    // A member that has received a snapshot can stay unhealthy until the next raft entry, which never comes in a cluster
    // without writes.
    if (status?.state === "unhealthy") await controller.ask("advance-log").catch(() => undefined);
    const hasBooted = status && !status.isRebooting;
    if (!(await wait.pause(hasBooted ? `etcd on ${name} to become healthy` : `${name} to reboot`)))
      throw new Error(
        [
          `gave up waiting for ${name} ${WAIT_LIMIT_S / 60} minutes after its restart.`,
          ...whyNotServing(seen),
          "See docs/operate/incidents.md",
        ].join("\n"),
      );
  }
}
