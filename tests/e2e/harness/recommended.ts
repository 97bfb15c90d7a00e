import { releaseWithoutDefects } from "../../../core/etcd/defects";
import { recommendedRelease } from "../../../core/etcd/upgrades";

/** The etcd release in the supplied stack files. A suite runs this one unless it has a reason of its own for another. */
export const RECOMMENDED = recommendedRelease() as string;

/** The recommended release of the minor version before that, to which such a cluster can be downgraded. */
export const PREVIOUS_MINOR = recommendedRelease(Number(RECOMMENDED.split(".")[1]) - 1) as string;

/** The release that `init` chooses for a new cluster. Only the soak tests add it to the lab's mirror. */
export const CHOSEN_BY_INIT = releaseWithoutDefects();
