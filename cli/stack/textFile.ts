import { readFileSync } from "node:fs";

/** Reads one of a project's files, with LF line endings. */
export function readText(path: string): string {
  return decodeText(readFileSync(path)).replaceAll("\r\n", "\n");
}

/** Windows PowerShell's `>` saves UTF-16, which Pulumi recognizes by its byte order mark. */
export function decodeText(bytes: Buffer): string {
  const mark = bytes.toString("hex", 0, 2);
  const encoding = mark === "fffe" ? "utf-16le" : mark === "feff" ? "utf-16be" : "utf-8";
  // The decoder drops the byte order mark, also in UTF-8.
  return new TextDecoder(encoding).decode(bytes);
}

/** A shell cannot source UTF-16, and takes a byte order mark or a carriage return for part of a word. */
export function canBeSourced(path: string): boolean {
  return readFileSync(path, "utf8") === readText(path);
}
