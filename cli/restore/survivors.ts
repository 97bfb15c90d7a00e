import { toolCommand } from "../../core/toolCommand";
import { namesOf, newestFirst, type Reached, reached, type Surveyed, serving } from "../members/survey";
import { abortFirstAdvice, bringBackAdvice, unmountedAdvice } from "./advice";
import type { RestoreContext, RestoreOptions } from "./context";
import { withOwnData } from "./stage";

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
  const { members, options } = context;
  const advice = [...silentSurvivorAdvice(context), ...unmountedAdvice(members, context)];
  if (advice.length === 0 || options.ignoreSurvivors || serving(members).length > 0) return;
  throw new Error(
    [
      "nothing was changed: a member may have newer data than this source.",
      `${abortFirstAdvice(context)}${advice.join("\n")}`,
      `Then run \`${toolCommand("status", options)}\`, which says whether you still need a restore, and from which source.`,
      ...passedOverAdvice(passedOver),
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
      "That needs --ignore-survivors too, which skips the check that it has the newest data: docs/operate/restore.md#save-a-survivors-data",
  ];
}

/** One line for each data disk that Google has and whose controller did not answer. */
function silentSurvivorAdvice(context: RestoreContext): string[] {
  const { facts, machines, members } = context;
  // The disks of a stack in which no `up` has finished come from an earlier attempt to create the cluster.
  if (!facts.hasFinishedUp) return [];
  const answered = reached(members).map(({ controller }) => controller.name);
  return [...machines]
    .filter(([name, { hasDisk }]) => hasDisk && !answered.includes(name))
    .map(([name, machine]) => bringBackAdvice(name, machine, context));
}

/** etcd never starts on a data disk that was recreated from a snapshot, although its data can be restored. */
export function canRegainQuorum(members: readonly Surveyed[]): boolean {
  return survivorsIn(members).filter(({ status }) => !status.isRolledBack).length > members.length / 2;
}

/**
 * Refuses a backup or file after the loss of the quorum if a member has survived. With a quorum, the operator is rolling
 * back on purpose.
 */
export function requireNoSurvivor({ members, options }: RestoreContext): void {
  const survivors = newestFirst(survivorsIn(members));
  const best = survivors[0] ?? withOwnData(members)[0];
  if (!best || options.ignoreSurvivors || serving(members).length > 0) return;
  const restoreBest = toolCommand(`restore ${best.controller.name}`, options);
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
  const instead = canRegainQuorum(members)
    ? "That is a majority, so start those members instead, which loses nothing: docs/operate/incidents.md#a-majority-is-down"
    : `To keep it, run: ${restoreBest}`;
  throw new Error(
    `nothing was changed: the cluster's data still exists on ${namesOf(survivors)}, and is probably newer than this source.\n` +
      `${instead}\nIf that data is wrong or damaged, add --ignore-survivors.`,
  );
}

/** Compares the members' database files. This waits until etcd is stopped, because a member without a quorum may not answer. */
export async function requireNewestSurvivor(
  source: Reached,
  members: readonly Surveyed[],
  options: RestoreOptions,
): Promise<void> {
  const revisionOf = async ({ controller }: Reached) =>
    (await controller.ask("stored-revision")).revision ?? 0;
  const { name } = source.controller;
  const own = await revisionOf(source);
  if (!own) throw new Error(`the database of ${name} is damaged; restore another member or a backup`);
  if (options.ignoreSurvivors) return;
  // A member that crashes on its write-ahead log can still have the newest database.
  const others = withOwnData(members).filter(({ controller }) => controller.name !== name);
  const revisions = await Promise.all(others.map(revisionOf));
  const highest = Math.max(own, ...revisions);
  if (highest === own) return;
  const newest = others[revisions.indexOf(highest)];
  const newer = newest?.controller.name;
  const caution =
    newest?.status.data === "unreadable"
      ? `\netcd crashes on the data of ${newer}, so --ignore-survivors is the safe choice unless only its write-ahead log is damaged.`
      : "";
  throw new Error(
    `${newer} has newer data than ${name} (revision ${highest}, compared with ${own}). ` +
      `Run \`${toolCommand(`restore ${newer}`, options)}\` instead. To discard the newer writes, add --ignore-survivors.${caution}`,
  );
}
