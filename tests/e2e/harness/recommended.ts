import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";

const LAB = join(import.meta.dirname, "../../../lab/bin/lab");
const BUILD_LIMIT_MS = 30 * 60_000;

/** The etcd release for new clusters. A suite runs this one unless it has a reason of its own for another. */
export const RECOMMENDED = recommendedRelease() as string;

/** The recommended release of the minor version before that, to which such a cluster can be downgraded. */
export const PREVIOUS_MINOR = recommendedRelease(Number(RECOMMENDED.split(".")[1]) - 1) as string;

/** Adds one more release to the lab's mirror before a suite starts, so that other suites do not wait for its build. */
export function needsRelease(version: string): void {
  beforeAll(() => promisify(execFile)(LAB, ["build", "etcd", version]), BUILD_LIMIT_MS);
}
