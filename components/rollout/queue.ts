// Which controller has its turn first. Members that are down come before those that serve, because the stop rule lets no
// serving member stop until they are back.

/** What a controller says about its own member. `unknown` means that it did not answer. */
export interface MemberState {
  readonly state: "serving" | "stopped" | "no-quorum" | "unhealthy" | "unknown";
  /** Null if its data disk is not mounted. */
  readonly hasData: boolean | null;
  /** Its member has been healthy at some time. */
  readonly hasServed: boolean;
}

interface Queued {
  /** False for a controller that is being added. */
  readonly isMember: boolean;
  /** Undefined if the controller was not asked. */
  readonly member?: MemberState;
}

/** The places in the queue, from first to last. */
const PLACES = [
  // These two can come back without the others, and the next two depend on them.
  "stopped",
  "unhealthy",
  // It can only join again once the others are healthy.
  "stopped-without-data",
  // It lacks nothing but the others.
  "no-quorum",
  // It may be serving or down.
  "unknown",
  "serving",
  // It is not part of the cluster yet, so no stop has to wait for it.
  "waiting-to-join",
] as const;

function placeOf(controller: Queued): (typeof PLACES)[number] {
  if (isWaitingToJoin(controller)) return "waiting-to-join";
  const { state = "serving", hasData } = controller.member ?? {};
  return state === "stopped" && hasData === false ? "stopped-without-data" : state;
}

/** Negative if `a` has its turn before `b`, and zero if they have the same place. */
export function compareUrgency(a: Queued, b: Queued): number {
  const rank = (place: (typeof PLACES)[number]) => PLACES.indexOf(place);
  return rank(placeOf(a)) - rank(placeOf(b));
}

/** Controllers with the same place keep their order. */
export function byUrgency<T extends Queued>(controllers: readonly T[]): T[] {
  return controllers.toSorted(compareUrgency);
}

/** A controller that was not asked, or did not answer, may be serving. */
export function isDown({ member }: Queued): boolean {
  return member !== undefined && member.state !== "serving" && member.state !== "unknown";
}

/** Whether the cluster is a member short until this one is back. */
export function needsRecovery(controller: Queued): boolean {
  return isDown(controller) && !isWaitingToJoin(controller);
}

function isWaitingToJoin({ isMember, member }: Queued): boolean {
  return !isMember && member?.hasData === false;
}
