import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** A member as etcd's peer port lists it. */
export interface ListedMember {
  readonly peerURLs: readonly string[];
  readonly isLearner?: boolean;
}

/** Written by host/lab-watch.sh. `etcd stopped` was requested from systemd; `etcd exited` was not. */
interface EtcdEvent {
  readonly type: "etcd ready" | "etcd stopped" | "etcd exited";
  readonly host: string;
  /** The members that this etcd lists, or null if it did not answer. */
  readonly members: readonly ListedMember[] | null;
}

/** Written when the API accepts the request. `isByHand` is false for requests from a Pulumi plugin. */
export type ApiEvent = { readonly isByHand: boolean } & (
  | { readonly type: "VM stopped" | "VM reset" | "VM deleted"; readonly host: string }
  | { readonly type: "disk deleted"; readonly disk: string }
);

/** Written by the lab's fault commands. */
interface FaultEvent {
  readonly type: "power cut" | "frozen" | "thawed" | "partitioned" | "healed" | "wiped";
  readonly host: string;
}

interface BootEvent {
  readonly type: "booted";
  readonly host: string;
  readonly ip: string;
  /** The IDs of its data disks. */
  readonly disks: readonly string[];
}

type UntimedEvent = EtcdEvent | ApiEvent | FaultEvent | BootEvent;

/** Something that happened to a host, and when, in milliseconds. All hosts share this machine's clock. */
export type HostEvent = UntimedEvent & { readonly at: number };

/** The directory of the record, which every host has mounted. */
export function recordDir(labDir: string): string {
  return join(labDir, "watch");
}

/** Appends an event that is happening now. Each event is one write, so several processes can append at once. */
export function recordEvent(labDir: string, event: UntimedEvent): void {
  mkdirSync(recordDir(labDir), { recursive: true });
  appendFileSync(recordFile(labDir), `${JSON.stringify({ at: Date.now(), ...event })}\n`);
}

/** Returns all events, oldest first. */
export function readEvents(labDir: string): HostEvent[] {
  const file = recordFile(labDir);
  // Skip the text after the last newline: it is empty, or a line that is still being written.
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line) as HostEvent).sort((a, b) => a.at - b.at);
}

function recordFile(labDir: string): string {
  return join(recordDir(labDir), "events.jsonl");
}
