// Decides which of the settings that were deployed by hand a run of this checkout would undo.

import { isDeepStrictEqual } from "node:util";
import { printable } from "../../core/printable.ts";
import { settingNamed } from "../../core/settings/index.ts";
import type { Config, Deployments } from "./deployments.ts";

/** These apply to a single run, so dropping them afterwards undoes nothing. */
const FOR_ONE_RUN = ["acceptDataLoss", "restoreFrom"];

/** What the history has for a secret that was encrypted before the state got a new key. */
const NOT_DECRYPTED = "ERROR_UNABLE_TO_DECRYPT";

/** It names settings, and never has their values. */
export interface Comparison {
  readonly undone: readonly string[];
  /** What could not be compared, and why. */
  readonly unchecked: readonly string[];
  /** When the newest update began, in Unix time. */
  readonly deployedAt?: number;
}

export function notChecked(reason: string): Comparison {
  return { undone: [], unchecked: [printable(reason)] };
}

/**
 * A setting would be undone if the newest update differs in it both from the checkout and from GitHub's newest update.
 * If it differs only from the checkout, a merge has changed it.
 *
 * @param project the name of the Pulumi project, which is the namespace of the cluster's settings.
 */
export function compareSettings(
  { newest, newestByGitHub }: Deployments,
  checkout: Config,
  project: string,
): Comparison {
  if (newest === newestByGitHub) return { undone: [], unchecked: [] };
  const [undone, unchecked]: [string[], string[]] = [[], []];
  for (const key of Object.keys({ ...newestByGitHub.config, ...newest.config }).sort()) {
    const name = key.startsWith(`${project}:`) ? key.slice(project.length + 1) : key;
    if (FOR_ONE_RUN.includes(name)) continue;
    const [deployed, byGitHub, own] = [newest.config, newestByGitHub.config, checkout].map((config) =>
      meaningOf(name, config[key]?.value),
    );
    if (isDeepStrictEqual(deployed, own)) continue;
    if ([newest, newestByGitHub].some(({ config }) => config[key]?.value === NOT_DECRYPTED))
      unchecked.push(`${printable(name)}: the history has it under a key that the stack no longer uses`);
    else if (!isDeepStrictEqual(deployed, byGitHub)) undone.push(printable(name));
  }
  return { undone, unchecked, deployedAt: Date.parse(newest.startTime) / 1000 };
}

/** A pull request may spell a value differently, such as `[b, a]` for `a,b`, or may leave a default out. */
function meaningOf(name: string, text: string | undefined): unknown {
  const setting = settingNamed(name);
  if (!setting) return text;
  const value = text === undefined ? setting.default : setting.read(text);
  // The order of the zones decides where each controller runs.
  return Array.isArray(value) && name !== "zones" ? value.toSorted() : value;
}
