import { randomBytes } from "node:crypto";
import { type ControllerError, describeReason } from "../../client/errors.ts";
import type { Verdict } from "../../client/requests.ts";
import { type Target, toolCommand } from "../../core/toolCommand.ts";
import { type Clock, systemClock } from "../clock.ts";
import { defineCommand, withRouteOptions, yesOption } from "../command.ts";
import { formatSize } from "../format.ts";
import { isDefragDue, isFull } from "../health/database.ts";
import { confirmedSurvey } from "../health/gatherEvidence.ts";
import { pathFindings, requireQuorumWithout } from "../health/paths.ts";
import { alarmsOf } from "../health/service.ts";
import { isCutOff, MAX_RETRIES, restartWait, surveyBetweenRestarts } from "../health/wait.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import {
  leaderLast,
  type Reached,
  requireControllers,
  serving,
  survey,
  whyNotServing,
} from "../members/survey.ts";
import { openAndAnnounce } from "../stack/index.ts";
import { confirm, out, progress, sayIfInterrupted, withProgress } from "../terminal.ts";

/** The codes with which a controller refuses while a member is down. Another run may be restarting that member. */
const MEMBER_DOWN = ["SELF_UNHEALTHY", "MEMBER_UNHEALTHY", "NO_QUORUM"];

interface DefragOptions extends Target {
  readonly compact?: boolean | undefined;
  readonly ifDue?: boolean | undefined;
  readonly yes?: boolean | undefined;
}

export const defrag = defineCommand({
  name: "defrag",
  summary: "shrink the members' databases, one at a time, and clear NOSPACE",
  description: `Returns the unused space in each member's database to the disk. Each member is stopped, defragmented and started again: one at a time, the leader last, and only while all other members are healthy. It waits for another run that is restarting a member. If it is interrupted, the member starts again by itself, and you can run it again.

If the database is full, it compacts first, and clears the NOSPACE alarm if there is room afterwards.

Exit code: 0 done or not due, 1 failed.`,
  failureCode: 1,
  flags: (line) =>
    withRouteOptions(line)
      .option("--compact", "first delete all revisions but the current one")
      .option("--if-due", "do nothing unless a defragmentation is due or the database is full")
      .addOption(yesOption()),
  async run(options) {
    await runDefrag(options, requireControllers(controllersIn(openAndAnnounce(options), options)));
    return 0;
  },
});

/** @throws Error saying where it stopped. */
export async function runDefrag(
  options: DefragOptions,
  controllers: readonly StackController[],
  clock: Clock = systemClock,
): Promise<void> {
  const requireHealthy = () => healthyMembers(controllers, options, clock);
  let members = await withProgress(
    "Asking the controllers",
    healthyMembers(controllers, options, clock, confirmedSurvey),
  );
  const wasFull = isFull(members);
  if (options.ifDue && !wasFull && !members.some(({ status }) => isDefragDue(status))) {
    out("No defragmentation is due.\n");
    return;
  }
  for (const { name } of controllers) requireQuorumWithout(name, members);
  for (const { problem } of pathFindings({ members })) out(`Warning: ${problem}\n`);
  // API servers cannot compact a full database, because their compaction begins with a write.
  const compacts = wasFull || options.compact === true;
  out(describeDefrag(members, compacts));
  await confirm("Defragment?", options);

  const first = (leaderLast(members)[0] as Reached).controller;
  if (compacts)
    await sayIfInterrupted("No member was stopped. Run defrag again to finish.", () =>
      withProgress("Compacting", first.ask("compact")),
    );
  const run = `defrag-${randomBytes(4).toString("hex")}`;
  const left = new Set(controllers);
  while (left.size > 0) {
    // Leadership can move during the run, so the order is decided again before each member.
    const { controller, status } = leaderLast(members).find((each) => left.has(each.controller)) as Reached;
    await sayIfInterrupted(
      `If ${controller.name} was stopped, it starts again by itself. Run defrag again to finish.`,
      () =>
        withProgress(`Defragmenting ${controller.name}`, defragment(controller, run, requireHealthy, clock)),
    );
    left.delete(controller);
    members = await requireHealthy();
    const after = members.find((each) => each.controller === controller)?.status;
    out(`${controller.name}: ${sizeOf(status.sizeBytes)} -> ${sizeOf(after?.sizeBytes)}, healthy again\n`);
  }
  // The alarm can also have been raised during this run, by the write that takes the lock.
  if (!wasFull && !isFull(members)) return;
  const { fullMembers } = await first.ask("clear-nospace");
  if (fullMembers.length > 0)
    throw new Error(
      `the data itself nearly fills the quota on ${fullMembers.join(", ")}, so no alarm was cleared. ` +
        "Delete keys and run this again, or raise the quota: docs/operate/full-database.md#3-raise-the-quota-if-necessary",
    );
  const wasRaised = alarmsOf(members)?.includes("NOSPACE");
  out(`${wasRaised ? "The NOSPACE alarm is cleared, and the" : "The"} cluster accepts writes again.\n`);
}

/** Fails early, before the operator is asked to confirm. Each controller applies the stop rule itself, right before it stops. */
async function healthyMembers(
  controllers: readonly StackController[],
  target: Target,
  clock: Clock,
  ask: typeof survey = survey,
): Promise<Reached[]> {
  const members = await surveyBetweenRestarts(controllers, clock, ask);
  const problems = whyNotServing(members);
  if (problems.length === 0) return serving(members);
  throw new Error(
    [
      "a member may be stopped only while all members are known to be serving.",
      ...problems,
      `Run \`${toolCommand("status", target)}\` for details.`,
    ].join("\n"),
  );
}

function describeDefrag(members: readonly Reached[], compacts: boolean): string {
  const lines = [
    ...(isFull(members)
      ? ["The database is full. The NOSPACE alarm will be cleared if there is room afterwards."]
      : []),
    ...(compacts
      ? ["All revisions but the current one will be deleted. Watches that are behind must start over."]
      : []),
    members.length === 1
      ? "The only member will be stopped and defragmented, so the cluster is down until it has restarted:"
      : "These members will be stopped, defragmented and restarted, one at a time:",
    ...leaderLast(members).map(
      ({ controller, status }) =>
        `  ${controller.name} (${status.role}): ${sizeOf(status.sizeBytes)}, of which ${sizeOf(status.inUseBytes)} in use`,
    ),
  ];
  return `${lines.join("\n")}\n`;
}

async function defragment(
  controller: StackController,
  run: string,
  requireHealthy: () => Promise<unknown>,
  clock: Clock,
): Promise<void> {
  const { name } = controller;
  let failures = 0;
  const wait = restartWait(clock);
  for (;;) {
    const { answer, reasons, warning } = await controller
      .ask("defrag", { holder: `${run}/${name}` })
      .catch((error: ControllerError): Verdict => {
        failures++;
        if (!isCutOff(error) || failures > MAX_RETRIES)
          throw new Error(`${name}: ${error.message}. No other member was stopped.`);
        const reason = { code: "VM_NOT_REACHED", message: `${name} did not answer: ${error.message}` };
        return { answer: "wait", reasons: [reason], warning: "" };
      });
    if (warning) progress(`warning: ${name}: ${warning}`);
    if (answer === "yes") return;
    if (answer === "no") failures++;
    const mayPass =
      answer === "wait" ||
      (failures <= MAX_RETRIES && reasons.every(({ code }) => MEMBER_DOWN.includes(code)));
    const lines = reasons.map(describeReason);
    if (!mayPass || !(await wait.pause(`permission to stop ${name} (${lines[0]})`)))
      throw new Error(
        [`${name} cannot be stopped safely now, so it was not defragmented:`, ...lines].join("\n  "),
      );
    // The other run may restart this very controller, which would cut off the next request.
    await requireHealthy();
  }
}

function sizeOf(bytes: number | null | undefined): string {
  return typeof bytes === "number" ? formatSize(bytes) : "?";
}
