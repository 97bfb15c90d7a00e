import { runError } from "./endRun.ts";

/** The oldest major version that `engines` in package.json allows. */
const OLDEST_NODE = 26;

/**
 * npm only warns about `engines`, and an older Node.js would fail in the middle of a run, on a method that it lacks.
 *
 * @throws RunError if Node.js is too old.
 */
export function requireNodeVersion(): void {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= OLDEST_NODE) return;
  throw runError(
    `EtcdCluster needs Node.js ${OLDEST_NODE} or later, but this is ${node}; nothing was changed. Install a newer one: https://nodejs.org/en/download`,
  );
}
