import { readFileSync } from "node:fs";

/**
 * Reads one of a project's files, with LF line endings. Windows PowerShell's `>` saves UTF-16, which Pulumi recognizes by
 * its byte order mark.
 */
export function readText(path: string): string {
  const bytes = readFileSync(path);
  const mark = bytes.toString("hex", 0, 2);
  const encoding = mark === "fffe" ? "utf-16le" : mark === "feff" ? "utf-16be" : "utf-8";
  // The decoder drops the byte order mark, also in UTF-8.
  return new TextDecoder(encoding).decode(bytes).replaceAll("\r\n", "\n");
}

/** A shell cannot source UTF-16, and takes a byte order mark or a carriage return for part of a word. */
export function canBeSourced(path: string): boolean {
  return readFileSync(path, "utf8") === readText(path);
}
