import { recommendedRelease } from "../../../core/etcd/upgrades";

/** The etcd release of new clusters. A suite runs this one unless it has a reason of its own for another. */
export const RECOMMENDED = recommendedRelease() as string;
