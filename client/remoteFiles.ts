import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import type { SentFiles } from "../core/controller/nodeBundle.ts";

const REMOTE = join(import.meta.dirname, "..", "remote");

/** Returns the Python modules that run the phases on a node. */
export function programFiles(): SentFiles {
  const modules = readdirSync(REMOTE, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".py"))
    .map((file) => file.replaceAll(sep, "/"));
  return Object.fromEntries(modules.sort().map((file) => [file, readRemote(file)]));
}

/** Reads a file from remote/. Line endings are converted to LF, in case this is a Windows checkout. */
export function readRemote(file: string): string {
  return readFileSync(join(REMOTE, file), "utf8").replaceAll("\r\n", "\n");
}
