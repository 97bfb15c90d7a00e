// Where a team's repository has come from.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./files.ts";

/** Allows only characters that are safe in Markdown and in a shell command. */
export const PROJECT_URL = /^https:\/\/[\w.-]+(:\d+)?(\/[\w.~-]+)+$/;

/** Undefined in an unpacked archive. */
export function ownCommit(): string | undefined {
  return askGit("describe", "--always", "--dirty", "--abbrev=40", "--exclude=*") || undefined;
}

/** The web address of this clone's origin, or an empty string if it has none. */
export function ownUrl(): string {
  return webAddressOf(askGit("config", "--get", "remote.origin.url"));
}

/** Leaves out the user and the password, which can be a token. A folder on this machine has no address. */
export function webAddressOf(remote: string): string {
  const withScheme = remote.includes("://") ? remote : remote.replace(/^([^/:]+):\/?/, "ssh://$1/");
  if (!URL.canParse(withScheme)) return "";
  const { protocol, host, hostname, pathname } = new URL(withScheme);
  const address = `https://${protocol === "https:" ? host : hostname.replace(/^(alt)?ssh\./, "")}${pathname.replace(/(\.git)?\/?$/, "")}`;
  // A host without a dot is an alias from the configuration of SSH or Git.
  return hostname.includes(".") && PROJECT_URL.test(address) ? address : "";
}

function askGit(...args: string[]): string {
  if (!existsSync(join(ROOT, ".git"))) return "";
  return spawnSync("git", args, { cwd: ROOT, encoding: "utf8" }).stdout?.trim() ?? "";
}
