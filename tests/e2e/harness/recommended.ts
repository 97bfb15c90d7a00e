import { recommendedRelease } from "../../../core/etcd/upgrades";

/** The etcd release of new clusters. A suite runs this one unless it has a reason of its own for another. */
export const RECOMMENDED = recommendedRelease() as string;

/** The recommended release of the minor version before that, to which such a cluster can be downgraded. */
export const PREVIOUS_MINOR = recommendedRelease(Number(RECOMMENDED.split(".")[1]) - 1) as string;
