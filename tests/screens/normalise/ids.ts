// Replaces each random ID, hash and fingerprint with one of the same form that is derived from the place where it first
// appears. Equal values stay equal and different ones stay different, and a place has the same value in every state.

import { hash } from "node:crypto";
import { answersTo, type Recording } from "../recording.ts";

const UUID = "[\\da-f]{8}(?:-[\\da-f]{4}){3}-[\\da-f]{12}";
const RESOURCE_ID = "1\\d{18}";
/** etcd prints its IDs without leading zeros. */
const HEX = "[\\da-f]{64}|[\\da-f]{13,16}";
const LOCK_HOLDER = "(?<=pulumi-up/[\\w-]+/)[\\da-f]{8}";
const GOOGLE_FINGERPRINT = "^[\\w+/-]{11}=$";
const ID = new RegExp(`\\b(?:${UUID}|${RESOURCE_ID}|${HEX}|${LOCK_HOLDER})\\b|${GOOGLE_FINGERPRINT}`, "g");

const MEMBER_LINES = /(?:^[\da-f]+, (?:un)?started, .*$\n?)+/gm;

export function withFixedIds(recording: Recording): Recording {
  for (const { answer } of answersTo(recording, "check")) answer.members.sort(byMemberAddress);
  const fixedIds = new Map<string, string>();
  const fixedId = (id: string, place: string): string => {
    const fixed = fixedIds.get(id) ?? inFormOf(id, place);
    if (!fixedIds.has(id) && fixedIds.values().some((taken) => taken === fixed))
      return fixedId(id, `${place}+`);
    fixedIds.set(id, fixed);
    return fixed;
  };
  const visit = <T>(value: T, place: string): T => {
    if (Array.isArray(value)) return value.map((item, index) => visit(item, `${place}/${index}`)) as T;
    if (typeof value === "object" && value !== null)
      return mapValues(value, (item, key) => visit(item, `${place}/${key}`));
    if (typeof value !== "string") return value;
    let count = 0;
    return withSortedMembers(value).replace(ID, (id) => fixedId(id, `${place} ${count++}`)) as T;
  };
  return {
    ...recording,
    // The stack comes first, because every state has all of it.
    stack: visit(recording.stack, "stack"),
    google: visit(recording.google, "google"),
    // The controller's name is not part of the place, because which one answers first depends on the state.
    controllers: mapValues(recording.controllers, (replies) => visit(replies, "controller")),
  };
}

function mapValues<T extends object>(entries: T, map: (value: unknown, key: string) => unknown): T {
  return Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, map(value, key)])) as T;
}

/** etcd sorts its members by their IDs, which are random after a member has been replaced. */
function withSortedMembers(text: string): string {
  return text.replace(MEMBER_LINES, (lines) =>
    lines.replace(/.+(?:\n.+)*/, (list) => list.split("\n").sort(byMemberAddress).join("\n")),
  );
}

function byMemberAddress(a: string, b: string): number {
  const addressIn = (line: string) => line.split(", ")[3] ?? "";
  return addressIn(a).localeCompare(addressIn(b));
}

function inFormOf(id: string, place: string): string {
  const digits = hash("sha256", place);
  if (id.endsWith("=")) return Buffer.from(digits.slice(0, 16), "hex").toString("base64");
  if (id.includes("-")) return id.replace(/[^-]/g, (_digit, index) => digits[index] as string);
  if (id.length === 19) return `1${BigInt(`0x${digits}`).toString().slice(-18)}`;
  // The first digit is never 0, which etcd would not print.
  return digits.replace(/^0/, "f").slice(0, id.length === 8 || id.length === 64 ? id.length : 16);
}
