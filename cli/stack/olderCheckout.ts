import { exportedClusters } from "../../core/contract/findOutputs.ts";
import { olderCheckoutWarning } from "../../core/programRelease.ts";
import { stackOutputsIn } from "../../core/stackExport.ts";
import { progress } from "../terminal.ts";

/** A command may read the state several times, and a preview brings the program's own warning too. */
let hasWarned = false;

/** Prints the warning about an older checkout on stderr, unless this command has done so already. */
export function warnOfOlderCheckout(warning: string): void {
  if (!warning || hasWarned) return;
  hasWarned = true;
  progress(`warning: ${warning}`);
}

/** Warns if a newer release than this tool's has deployed a cluster of the exported stack. */
export function checkRelease(exported: string): void {
  for (const { outputs } of exportedClusters(stackOutputsIn(exported)))
    warnOfOlderCheckout(olderCheckoutWarning(outputs.programRelease));
}
