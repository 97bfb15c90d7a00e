// A stack file that is out of date asks for valid changes, so nothing refuses it. These are the changes that a reviewer
// must not approve without reading on.

import { parseVersion } from "../etcd/version";
import type { Settings } from "../settings";

/** A grave consequence of a change of settings. */
interface Consequence {
  /** Completes "This run …" in the first line of the preview's report. */
  readonly summary: string;
  /** The end of its line in the plan. The preview guard finds the line by it. */
  readonly ending: string;
  /** The start of that line, or nothing if this change does not have the consequence. */
  readonly start: (last: Partial<Settings>, settings: Settings) => string | undefined;
}

const CONSEQUENCES: readonly Consequence[] = [
  {
    summary: "downgrades etcd",
    ending: ": this is a downgrade to an older minor version",
    start({ etcdVersion: was = "" }, { etcdVersion: now }) {
      const [from, to] = [parseVersion(was), parseVersion(now)];
      return from && to && to.minor < from.minor ? `etcd goes from ${was} to ${now}` : undefined;
    },
  },
  {
    summary: "stops the backups",
    ending: ": backups stop",
    start: ({ backupBucket: was }, { backupBucket: now }) =>
      was && !now ? `backupBucket was ${was}, and is no longer set` : undefined,
  },
  {
    summary: "locks out the API servers",
    ending: " can no longer connect to etcd",
    start: ({ apiServerSourceRanges: was = [] }, { apiServerSourceRanges: now }) =>
      was.length > 0 && now.length === 0 ? `clients in ${was.join(", ")}` : undefined,
  },
];

/** One line for each grave consequence of going from the last run's settings to these. */
export function consequenceLines(last: Partial<Settings>, settings: Settings): string[] {
  return CONSEQUENCES.flatMap(({ start, ending }) => start(last, settings)?.concat(ending) ?? []);
}

/** The summaries of the consequences that these lines of a plan name. */
export function consequencesIn(lines: readonly string[]): string[] {
  const named = CONSEQUENCES.filter(({ ending }) => lines.some((line) => line.endsWith(ending)));
  return named.map(({ summary }) => summary);
}
