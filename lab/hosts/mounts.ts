import { readFileSync } from "node:fs";

/** All mount points, in the order in which they were mounted. */
export function mountPoints(): string[] {
  return readFileSync("/proc/self/mountinfo", "utf8")
    .split("\n")
    .map((line) => decodePath(line.split(" ")[4] ?? ""));
}

/** The kernel writes a space, tab, newline or backslash in a path as an octal escape, such as `\040`. */
function decodePath(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
