import { recoverableUntil, UNDELETE_DOCS } from "../backups/storage.ts";
import { formatTime } from "../format.ts";
import { type CheckResult, problem, warning } from "../preflight/checkResult.ts";

/** Checks that a new bucket would not take the name of a deleted one, which Google could then no longer restore. */
export async function checkDeletedBucket(
  check: string,
  bucket: string,
  project: string,
): Promise<CheckResult[]> {
  const recover = `recover it first, because a new bucket of that name would prevent that: ${UNDELETE_DOCS}`;
  try {
    const until = await recoverableUntil(bucket, project);
    if (!until) return [];
    const detail = `gs://${bucket} was deleted, and can be recovered until ${formatTime(until)}`;
    return [problem(check, detail, `${recover}\nIf you no longer need its contents, add --force`)];
  } catch (error) {
    const detail = `could not check whether gs://${bucket} was deleted recently: ${(error as Error).message}`;
    return [warning(check, detail, `if it was, ${recover}`)];
  }
}
