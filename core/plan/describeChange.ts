// A reviewer approves a change by this text, so two different values must never look the same in it.

import { describeCa } from "../etcd/ownCa.ts";
import { isObject, record } from "../json.ts";
import { NOT_KNOWN } from "../settings/outputRules.ts";

/** A value of `vmMetadata` can be a script of 256 KB, so only this many characters of it are shown. */
const EXCERPT_LENGTH = 200;
/** How many of those characters come before the first difference. */
const EXCERPT_CONTEXT = 40;

/** The characters that a terminal or a Markdown comment would drop, replace or collapse. */
const HIDDEN_CHARACTERS = /[\p{C}`]|(?! )\p{Z}|(?<= ) /gu;

/** Describes how a setting changes: the entries that a list gains and loses, or else both values. */
export function describeChange(name: string, from: unknown, to: unknown): string {
  const both = `${shown(name, from, to)} → ${shown(name, to, from)}`;
  // A list that is not known yet may well keep its entries.
  if (!Array.isArray(from) || !Array.isArray(to) || to.includes(NOT_KNOWN)) return both;
  const entries = [onlyIn(to, from, "adds"), onlyIn(from, to, "removes")].filter(Boolean).join(" and ");
  if (!entries) return `${both} (no new or removed entries)`;
  // The order of the zones decides which controller is in which.
  return name === "zones" ? `${both} (${entries})` : entries;
}

function onlyIn(list: readonly unknown[], other: readonly unknown[], verb: string): string {
  const others = new Set(other);
  const entries = list.filter((entry) => !others.has(entry));
  return entries.length > 0 ? `${verb} ${entries.map(quoted).join(", ")}` : "";
}

/** Formats a value. A map shows only the entries that differ from `other`. */
function shown(name: string, value: unknown, other: unknown): string {
  if (name.endsWith("Bytes")) return inUnits(Number(value));
  if (!isObject(value)) return quoted(value ?? "none");
  const all = Object.entries(value);
  const changed = all
    .filter(([key, inner]) => inner !== record(other)[key])
    .map(([key, inner]) => `${quoted(key)}:${shownInMap(name, inner, record(other)[key])}`);
  return `{${[...changed, ...(changed.length < all.length ? ["…"] : [])].join(",")}}`;
}

function shownInMap(name: string, value: unknown, other: unknown): string {
  if (name === "caCertificates") return describeCa(String(value));
  return name === "vmMetadata" ? excerpt(String(value), String(other ?? "")) : quoted(value);
}

/** Shortens a long text to the part where it first differs from `other`. */
function excerpt(text: string, other: string): string {
  if (text.length <= EXCERPT_LENGTH) return quoted(text);
  let same = 0;
  while (same < text.length && text[same] === other[same]) same++;
  const start = Math.max(0, same - EXCERPT_CONTEXT);
  const end = start + EXCERPT_LENGTH;
  const [before, after] = [start > 0 ? "…" : "", end < text.length ? "…" : ""];
  // Otherwise a harmless first difference could be taken for the whole change.
  const more = other.endsWith(text.slice(end)) ? "" : ", with more changes than are shown";
  return `${before}${quoted(text.slice(start, end))}${after} (${text.length} characters${more})`;
}

function quoted(value: unknown): string {
  return JSON.stringify(value).replace(
    HIDDEN_CHARACTERS,
    (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`,
  );
}

function inUnits(bytes: number): string {
  if (bytes % 2 ** 30 === 0) return `${bytes / 2 ** 30} GiB`;
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20} MiB` : `${bytes} bytes`;
}
