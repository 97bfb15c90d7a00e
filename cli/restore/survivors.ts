import { MAY_BE_LEFTOVERS } from "../../core/plan/dataDisks.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { isMajority, type Membership } from "../members/membership.ts";
import { namesOf, newestFirst, type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import { confirm, progress } from "../terminal.ts";
import { abortFirstAdvice, bringBackAdvice, commandFor, commandTo, unmountedAdvice } from "./advice.ts";
import type { RestoreContext } from "./context.ts";
import { withOwnData } from "./stage.ts";
import { longStep, untilInterrupted } from "./steps.ts";

// The newest data wins. These checks refuse a source while a member is known to have newer data.

function survivorsIn(members: readonly Surveyed[]): Reached[] {
  return withOwnData(members).filter(({ status }) => status.data === "readable");
}

/**
 * A disk that nobody can read now may have the newest data, and the restore would mount it and replace that.
 *
 * @param passedOver the members that answer and have data. The refusal names them, because the same flag discards that too.
 */
export function requireKnownData(context: RestoreContext, passedOver: readonly Reached[]): void {
  const { facts, members, options } = context;
  const advice = [...silentSurvivorAdvice(context), ...unmountedAdvice(members, context)];
  if (advice.length === 0 || options.ignoreSurvivors || serving(members).length > 0) return;
  throw new Error(
    [
      "nothing was changed: a member may have newer data than this source.",
      `${abortFirstAdvice(context)}${advice.join("\n")}`,
      `Then run \`${toolCommand("status", options)}\`, which says whether you still need a restore, and from which source.`,
      ...passedOverAdvice(passedOver),
      ...(facts.hasFinishedUp ? [] : [MAY_BE_LEFTOVERS]),
      "To restore this source anyway, and discard the data of every member named above, add --ignore-survivors.",
    ].join("\n"),
  );
}

/** This recommends no member, because the revisions of stopped members are not known yet. */
function passedOverAdvice(passedOver: readonly Reached[]): string[] {
  if (passedOver.length === 0) return [];
  return [
    `The cluster's data also exists on ${namesOf(passedOver)}, and may be newer than this source.`,
    "If the other disks cannot be read, you can still keep one member's data: give its name as the source. " +
      "That needs --ignore-survivors too: docs/operate/restore.md#a-member-may-have-newer-data",
  ];
}

/** How to reach each data disk that Google has and whose controller did not answer. */
function silentSurvivorAdvice(context: RestoreContext): string[] {
  const { machines, members } = context;
  const answered = reached(members).map(({ controller }) => controller.name);
  const silent = [...machines].filter(([name, { hasDisk }]) => hasDisk && !answered.includes(name));
  return bringBackAdvice(silent, context);
}

/** etcd never starts on a data disk that was recreated from a snapshot, although its data can be restored. */
export function canRegainQuorum(membership: Membership): boolean {
  const canStart = survivorsIn(membership.members).filter(({ status }) => !status.isRolledBack);
  return isMajority(canStart, membership);
}

/**
 * Refuses a backup or file after the loss of the quorum if a member has survived. With a quorum, the operator is rolling
 * back on purpose.
 */
export function requireNoSurvivor(context: RestoreContext): void {
  const { members, options } = context;
  const survivors = newestFirst(survivorsIn(members));
  const best = survivors[0] ?? withOwnData(members)[0];
  if (!best || options.ignoreSurvivors || serving(members).length > 0) return;
  const restoreBest = commandFor(best.controller.name, context);
  if (best.status.data === "unreadable")
    throw new Error(
      `nothing was changed: etcd cannot start on its data on ${namesOf(withOwnData(members))}, but if only the write-ahead log is damaged, the database is probably newer than this source.\n` +
        `To keep it, run: ${restoreBest}\nIf the database is damaged too, add --ignore-survivors.`,
    );
  if (best.status.isRolledBack)
    throw new Error(
      `nothing was changed: the data on ${namesOf(survivors)} comes from disk snapshots, which may be older or newer than this source.\n` +
        `Compare their times. To keep that data, run: ${restoreBest}\nIf this source is newer, add --ignore-survivors.`,
    );
  const instead = canRegainQuorum(context)
    ? "That is a majority, so start those members instead, which loses nothing: docs/operate/member-down.md#a-majority-is-down"
    : `To keep it, run: ${restoreBest}`;
  throw new Error(
    `nothing was changed: the cluster's data still exists on ${namesOf(survivors)}, and is probably newer than this source.\n` +
      `${instead}\nIf that data is wrong or damaged, add --ignore-survivors.`,
  );
}

/** The operator does not want to go on with this source. The message has the commands to run instead. */
export class SourceDeclined extends Error {}

/**
 * Compares the members' database files. This waits until etcd is stopped, because a member without a quorum may not answer.
 * With `--ignore-survivors`, newer data leads to a question, because the flag may be meant only for a silent disk.
 */
export async function requireNewestSurvivor(
  source: Reached,
  members: readonly Surveyed[],
  context: RestoreContext,
): Promise<void> {
  const { options } = context;
  const { name } = source.controller;
  const found = await longStep(
    "Reading the surviving data",
    () => findNewer(source, members, context),
    context,
  );
  if (!found) return;
  const newer = found.member.controller.name;
  const caution =
    found.member.status.data === "unreadable"
      ? ` But etcd crashes on the data of ${newer}, so ${name} is the safe choice unless only the write-ahead log is damaged.`
      : "";
  const problem = `${newer} has newer data than ${name} (revision ${found.revision}, compared with ${found.sourceRevision}).${caution}`;
  if (!options.ignoreSurvivors)
    throw new Error(
      `${problem}\nTo keep the newer writes, run \`${commandFor(newer, context)}\` instead. To discard them, add --ignore-survivors.`,
    );
  progress(`warning: ${problem}`);
  await untilInterrupted(
    () => confirm(`Restore ${name} anyway, and lose the newer writes?`, options),
    context,
  ).catch(() => {
    throw new SourceDeclined(
      "cancelled. This run has replaced no data, but etcd is stopped.\n" +
        `To restore the newer data, run: ${commandFor(newer, context)}\n` +
        `To abort the restore and start the members again, run: ${commandTo("abort", context)}`,
    );
  });
}

/** Returns the member with the newest database, unless that is the source. */
async function findNewer(
  source: Reached,
  members: readonly Surveyed[],
  context: RestoreContext,
): Promise<{ member: Reached; revision: number; sourceRevision: number } | undefined> {
  const { name } = source.controller;
  const sourceRevision = (await source.controller.ask("stored-revision")).revision;
  if (!sourceRevision) {
    const problem = sourceRevision === 0 ? "is empty, so it has nothing to restore" : "is damaged";
    throw new Error(`the database of ${name} ${problem}; restore another member or a backup`);
  }
  // A member that crashes on its write-ahead log can still have the newest database.
  const others = withOwnData(members).filter(({ controller }) => controller.name !== name);
  const revisions = await Promise.all(others.map((other) => revisionToCompare(other, context)));
  const revision = Math.max(...revisions);
  const member = others[revisions.indexOf(revision)];
  return member && revision > sourceRevision ? { member, revision, sourceRevision } : undefined;
}

/** Warns and returns 0 if the database is damaged. With `--ignore-survivors`, it does the same if the request fails. */
async function revisionToCompare({ controller }: Reached, { options }: RestoreContext): Promise<number> {
  let reason = "its database cannot be read";
  try {
    const { revision } = await controller.ask("stored-revision");
    if (revision !== null) return revision;
  } catch (error) {
    if (!options.ignoreSurvivors) throw error;
    reason = (error as Error).message;
  }
  progress(`warning: the data of ${controller.name} could not be compared, and may be newer: ${reason}`);
  return 0;
}
