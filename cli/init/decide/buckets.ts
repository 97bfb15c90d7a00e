// What the state's bucket and the backups' have in common.

import { UNDELETE_DOCS } from "../../backups/undelete.ts";
import { formatTime } from "../../format.ts";
import { type CheckResult, problem, warning } from "../../preflight/checkResult.ts";
import type { Fact } from "../../preflight/fact.ts";

/** What Google gives a new bucket: 7 days. */
export const SOFT_DELETE_SECONDS = 604_800;

/**
 * Checks that a new bucket would not take the name of a deleted one, which Google could then no longer restore.
 *
 * @param hasExisted whether the stack's files name the bucket. If not, a failed look-up only warns, because the list of
 * deleted buckets may be unavailable while any region is down.
 */
export function checkDeletedBucket(
  check: string,
  bucket: string,
  until: Fact<string>,
  hasExisted: boolean,
): CheckResult[] {
  if (until.state === "absent") return [];
  const recover = `recover it first, because a new bucket of that name would prevent that: ${UNDELETE_DOCS}`;
  if (until.state === "unreadable")
    return [
      (hasExisted ? problem : warning)(
        check,
        `could not check whether gs://${bucket} was deleted recently: ${until.reason}`,
        `if it was, ${recover}`,
      ),
    ];
  const detail = `gs://${bucket} was deleted, and can be recovered until ${formatTime(new Date(until.value))}`;
  return [problem(check, detail, `${recover}\nIf you no longer need its contents, add --force`)];
}
