// How the differences that only `verify` sees relate to the findings that it shares with `status`. Each difference names
// the findings that it follows from or may cause. That counts only if such a finding is about the same controller, or
// one of the two is about the whole cluster.

import type { FindingId } from "../health/finding";
import type { LocatedDifference } from "./checks";
import { CLUSTER } from "./healthRows";

/** A VM that has lost its data disk has to be deleted, so nothing else about it is worth repairing. */
const EXPLAINS_EVERYTHING: FindingId = "disk-missing";

/** The finding that this difference follows from, if there is one. Its fix removes the difference too. */
export function causeOf(
  difference: LocatedDifference,
  shared: readonly LocatedDifference[],
): LocatedDifference | undefined {
  const { where, followsFrom = [] } = difference;
  const inReach = shared.filter(
    (finding) => finding !== difference && [where, CLUSTER].includes(finding.where),
  );
  return [EXPLAINS_EVERYTHING, ...followsFrom].flatMap((id) =>
    inReach.filter((finding) => finding.id === id),
  )[0];
}

/** The differences that may be why `status` has this finding. That is not certain, so they are shown before it. */
export function suspectsFor(
  finding: LocatedDifference,
  own: readonly LocatedDifference[],
): LocatedDifference[] {
  return own.filter(
    ({ where, mayCause = [] }) =>
      mayCause.some((id) => id === finding.id) &&
      (where === finding.where || [where, finding.where].includes(CLUSTER)),
  );
}
