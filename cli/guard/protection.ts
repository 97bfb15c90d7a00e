import { parseUrn } from "../../core/urn";
import { type Change, TYPES } from "./changes";
import type { Preview } from "./preview";

/** The engine's errors for replacing and for deleting a resource with `protect`. They have no code or other field. */
const PROTECT_ERROR = /is currently marked for protection|cannot be deleted\s+because it is protected/;

/**
 * Names the protected resources that this run would have to delete or replace. The plan cannot see them if the cause is
 * a flag, an edit of the program, or a state that differs from Google Cloud.
 */
export function protectedResourcesIn(
  { steps = [], diagnostics }: Preview,
  changes: readonly Change[],
): string[] {
  const refusedByEngine = diagnostics.flatMap(({ severity, message = "", urn }) =>
    severity === "error" && urn && PROTECT_ERROR.test(message) ? [parseUrn(urn).name] : [],
  );
  // The provider checks a VM's own protection only when it deletes the VM, so the preview succeeds.
  const refusedByProvider = changes.filter(({ type, op, urn }) => {
    if (type !== TYPES.vm || (op !== "delete" && op !== "replace")) return false;
    // With --refresh, only the last step has the refreshed state.
    const recorded = steps.findLast((step) => step.urn === urn && step.oldState)?.oldState;
    return (recorded?.outputs ?? recorded?.inputs)?.deletionProtection === true && !recorded?.retainOnDelete;
  });
  return [...new Set([...refusedByEngine, ...refusedByProvider.map(({ name }) => name)])].sort();
}
