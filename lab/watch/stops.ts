import type { HostEvent, ListedMember } from "./record.ts";

/** One stop or deletion, and the state of the cluster at that moment. */
export interface Stop {
  readonly at: number;
  readonly host: string;
  readonly what: Exclude<HostEvent["type"], "booted" | "etcd ready" | "thawed" | "healed">;
  /** `etcd` means that the process exited by itself. */
  readonly by: "product" | "test" | "etcd";
  /** Whether the host was a running, voting member until this stop. */
  readonly wasRunning: boolean;
  /** The other members that were running. */
  readonly running: readonly string[];
  /** The other members that were not: stopped, still starting, frozen, partitioned, or still learners. */
  readonly down: readonly Outage[];
}

/** A member that is not running. */
export interface Outage {
  readonly host: string;
  /** The stop that took it down. A member that has never run has none. */
  readonly cause: Pick<Stop, "at" | "what" | "by"> | undefined;
}

/** Says whether the test itself was stopping something on a host at a time. Hosts cannot tell who asked. */
export type IsByTest = (host: string, at: number) => boolean;

interface HostState {
  isReady: boolean;
  isFrozen: boolean;
  isPartitioned: boolean;
  /** The API has accepted a stop or deletion. etcd may run for a moment longer, but no longer counts. */
  isShuttingDown: boolean;
  members: readonly ListedMember[];
  cause: Outage["cause"];
}

/** Replays the lab's record, and returns every stop in it. */
export function stopsOf(events: readonly HostEvent[], isByTest: IsByTest): Stop[] {
  const hosts = new Map<string, HostState>();
  /** Host names by IP address and by data disk ID. */
  const owners = new Map<string, string>();
  const everReady = new Set<string>();
  const stops: Stop[] = [];

  const isRunning = (host: string): boolean => {
    const state = hosts.get(host);
    return state?.isReady === true && !state.isFrozen && !state.isPartitioned;
  };

  const addStop = (
    host: string,
    state: HostState,
    cause: NonNullable<Outage["cause"]>,
    wasUp = isRunning(host),
  ): void => {
    const listed = state.members.map(({ peerURLs: [url = ""], isLearner }) => {
      const name = owners.get(new URL(url).hostname) ?? url;
      return { name, isUp: !isLearner && isRunning(name) };
    });
    // If this etcd has never answered, every host that has run etcd counts, so that no overlap goes unnoticed.
    const members =
      listed.length > 0 ? listed : [...everReady].map((name) => ({ name, isUp: isRunning(name) }));
    const others = members.filter(({ name }) => name !== host).sort((a, b) => a.name.localeCompare(b.name));
    stops.push({
      ...cause,
      host,
      wasRunning: wasUp && members.some(({ name, isUp }) => name === host && isUp),
      running: others.filter(({ isUp }) => isUp).map(({ name }) => name),
      down: others
        .filter(({ isUp }) => !isUp)
        .map(({ name }) => ({ host: name, cause: hosts.get(name)?.cause })),
    });
    if (wasUp) state.cause = cause;
  };

  for (const [index, event] of events.entries()) {
    const host = "host" in event ? event.host : owners.get(event.disk);
    if (host === undefined) continue;
    const state = hosts.get(host) ?? bootedHost();
    hosts.set(host, state);
    const { at, type } = event;
    if ("members" in event) state.members = event.members ?? state.members;
    switch (type) {
      case "booted":
        hosts.set(host, { ...bootedHost(), members: state.members, cause: state.cause });
        for (const key of [event.ip, ...event.disks]) owners.set(key, host);
        break;
      case "etcd ready":
        everReady.add(host);
        state.isReady = !state.isShuttingDown;
        state.isFrozen = false;
        break;
      case "etcd stopped":
      case "etcd exited": {
        if (!state.isReady) break;
        const unlessByTest = type === "etcd stopped" ? "product" : "etcd";
        addStop(host, state, { at, what: type, by: isByTest(host, at) ? "test" : unlessByTest });
        state.isReady = false;
        break;
      }
      case "VM stopped":
      case "VM reset":
      case "VM deleted":
        state.members = membersAtShutdown(events.slice(index), host) ?? state.members;
        addStop(host, state, { at, what: type, by: event.isByHand ? "test" : "product" });
        state.isReady = false;
        state.isShuttingDown = true;
        break;
      case "disk deleted":
        // Google only deletes a disk that no VM uses, so no member runs on it.
        addStop(host, state, { at, what: type, by: event.isByHand ? "test" : "product" }, false);
        break;
      case "power cut":
      case "wiped":
        addStop(host, state, { at, what: type, by: "test" });
        state.isReady = false;
        break;
      case "frozen":
      case "thawed":
        if (type === "frozen") addStop(host, state, { at, what: type, by: "test" });
        state.isFrozen = type === "frozen";
        break;
      case "partitioned":
      case "healed":
        if (type === "partitioned") addStop(host, state, { at, what: type, by: "test" });
        state.isPartitioned = type === "partitioned";
        break;
    }
  }
  return stops;
}

function bootedHost(): HostState {
  return {
    isReady: false,
    isFrozen: false,
    isPartitioned: false,
    isShuttingDown: false,
    members: [],
    cause: undefined,
  };
}

/** Members may have been added or removed since a host's etcd started. It lists them again as its VM shuts down. */
function membersAtShutdown(later: readonly HostEvent[], host: string): readonly ListedMember[] | undefined {
  const next = later.find(
    (event) => "host" in event && event.host === host && ["etcd stopped", "booted"].includes(event.type),
  );
  return next?.type === "etcd stopped" ? (next.members ?? undefined) : undefined;
}
