// Adds the hashes of the members' data to the evidence. Only `verify` does this, because it reads every database.

import type { AnswerTo } from "../../client/requests.ts";
import { MAX_HASHED_BYTES } from "../../core/limits.ts";
import { type Clock, systemClock } from "../clock.ts";
import { formatSize } from "../format.ts";
import { type Reached, serving } from "../members/survey.ts";
import { compareHashes, isBehind, SAME_DATA } from "./consistency.ts";
import { checkOf, type Evidence } from "./evidence.ts";
import { isSplit } from "./split.ts";
import { PAUSE_S } from "./wait.ts";

type Round = AnswerTo<"hash-data">;

/** Changes nothing, and never rejects. What could not be compared is added to `unchecked`. */
export async function withHashes(evidence: Evidence, clock: Clock = systemClock): Promise<Evidence> {
  const healthy = serving(evidence.members);
  const result = (hashes: NonNullable<Evidence["hashes"]>, unchecked: Evidence["unchecked"]) => ({
    ...evidence,
    hashes,
    unchecked: { ...evidence.unchecked, ...unchecked },
  });
  if (healthy.length < 2) return evidence;
  if (isSplit(evidence.members)) return result({}, { [SAME_DATA]: "the cluster is split" });
  if (healthy.some(({ status }) => (status.inUseBytes ?? 0) > MAX_HASHED_BYTES))
    return result("too large", { [SAME_DATA]: tooLarge(healthy) });
  try {
    const round = await confirmedRound(healthy, clock);
    return result(round.hashes, uncompared(healthy, round));
  } catch (error) {
    return result({}, { [SAME_DATA]: (error as Error).message });
  }
}

function tooLarge(members: readonly Reached[]): string {
  const hasAllRevisions = members.every((a) => members.every((b) => a === b || isBehind(a, b) !== undefined));
  const instead = hasAllRevisions
    ? "so only the revisions were compared"
    : "and some revisions could not be compared";
  return `hashing more than ${formatSize(MAX_HASHED_BYTES)} would delay writes for too long, ${instead}`;
}

/** A mismatch counts only if a second round repeats it, because a compaction in progress can change a hash. */
async function confirmedRound(members: readonly Reached[], clock: Clock): Promise<Round> {
  const reachedBy = (from: Reached) =>
    members.filter((to) => to === from || from.status.reaches?.[to.controller.name]?.client);
  const asker = members.reduce((best, each) =>
    reachedBy(each).length > reachedBy(best).length ? each : best,
  );
  const names = reachedBy(asker).map(({ controller }) => controller.name);
  if (names.length < 2) throw new Error("no controller can reach another member's client port");
  const ask = () => asker.controller.ask("hash-data", { of: names.join(",") });
  const first = await ask();
  if (mismatches(first).length === 0) return first;
  await clock.sleep(PAUSE_S);
  const second = await ask();
  if (mismatches(second).every((pair) => mismatches(first).includes(pair))) return second;
  throw new Error("two rounds of hashes found different mismatches; run verify again");
}

function mismatches({ hashes }: Round): string[] {
  const names = Object.keys(hashes);
  return names.flatMap((a) =>
    names.filter((b) => compareHashes(hashes[a], hashes[b]) === "different").map((b) => `${a} ${b}`),
  );
}

/** A member counts as checked if its hash could be compared within a majority of these members. */
function uncompared(members: readonly Reached[], { hashes, failures }: Round): Evidence["unchecked"] {
  const names = members.map(({ controller }) => controller.name);
  const comparableWith = (name: string) =>
    names.filter((other) => compareHashes(hashes[name], hashes[other]) !== "unknown");
  const reasonFor = (name: string) =>
    hashes[name]
      ? "too few members gave a hash of the same revisions"
      : (failures[name] ?? "its client port was not reached");
  return Object.fromEntries(
    names
      .filter((name) => comparableWith(name).length <= names.length / 2)
      .map((name) => [checkOf(SAME_DATA, name), reasonFor(name)]),
  );
}
