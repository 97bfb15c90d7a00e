import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");

/** A stack's files belong to the user of a fork, so only stackFiles.test.ts reads them. */
export const isStackFile = (file: string): boolean => /^Pulumi\.[^/]+\.(yaml|env)$/.test(file);

/** Runs git in the checkout, even if that is an unpacked archive. */
export const GIT = join(ROOT, "scripts/git.sh");

/** Every file that git knows or would take, except the stack files, by its path from the root. */
export const FILES: readonly string[] = execFileSync(GIT, ["ls-files", "-co", "--exclude-standard"], {
  encoding: "utf8",
})
  .split("\n")
  .filter((file) => file !== "" && !isStackFile(file) && existsSync(join(ROOT, file)));

export const read = (file: string): string => readFileSync(join(ROOT, file), "utf8");

/** The environment for a command whose stderr must be empty. npm may otherwise warn about the user's own .npmrc. */
export const QUIET_NPM = { ...process.env, npm_config_loglevel: "error" };

/** Stands in for `npx --no etcd-on-gce` in a checkout. The real npx takes longer to start than the tool. */
export const QUICK_NPX = '#!/bin/sh\nshift 2\nexec node cli/bin.js "$@"\n';
