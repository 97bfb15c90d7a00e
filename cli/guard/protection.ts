// The plan cannot see that protection will stop a run if the cause is a flag, an edit of the program, or a state that
// differs from Google Cloud. This finds those cases in the preview.

import { PROTECTION_ADVICE } from "../../core/plan/protection";
import { parseUrn } from "../../core/urn";
import { type Change, clusterProtectedBy, memberOf, TYPES } from "./changes";
import type { Preview, PreviewStep } from "./preview";

/**
 * The engine's errors for replacing and for deleting a resource with `protect`, which have no code. Only their text has
 * that resource's URN: the diagnostic's own may be of another resource, whose replacement would delete it.
 */
const PROTECT_ERROR =
  /resource "(urn:[^"]+)".*\s(?:as it is currently marked for protection|because it is protected)/;

/** Returns the URNs of the protected resources that this run would have to delete or replace. */
export function protectedResourcesIn(
  { steps = [], diagnostics }: Preview,
  changes: readonly Change[],
): string[] {
  const urns = [
    ...diagnostics.flatMap(({ severity, message = "" }) =>
      severity === "error" ? (PROTECT_ERROR.exec(message)?.[1] ?? []) : [],
    ),
    ...changes.filter((change) => deletesProtectedVm(change, steps)).map(({ urn }) => urn),
  ];
  return [...new Set(urns)].sort();
}

/** The provider checks a VM's own protection only when it deletes the VM, so such a preview succeeds. */
function deletesProtectedVm({ type, op, urn }: Change, steps: readonly PreviewStep[]): boolean {
  if (type !== TYPES.vm || (op !== "delete" && op !== "replace")) return false;
  const own = steps.filter((step) => step.urn === urn && step.oldState);
  // With --refresh, a resource's first step is what the refresh found. If that is `delete`, the VM is already gone.
  if (own[0]?.op === "delete" && steps.some((step) => step.op === "refresh")) return false;
  const recorded = own.at(-1)?.oldState;
  return (recorded?.outputs ?? recorded?.inputs)?.deletionProtection === true && !recorded?.retainOnDelete;
}

/** Says what protects these resources and how to lift it, in paragraphs. */
export function explainProtection(urns: readonly string[]): string[] {
  const namesIn = (some: string[]) => some.map((urn) => parseUrn(urn).name).sort();
  const bySetting = namesIn(urns.filter(isProtectedBySetting));
  const byProgram = namesIn(urns.filter((urn) => !isProtectedBySetting(urn)));
  const paragraphs: string[] = [];
  if (bySetting.length > 0)
    paragraphs.push(
      `This run would delete or replace resources that deletionProtection protects: ${bySetting.join(", ")}.`,
      ...PROTECTION_ADVICE,
      "If the new settings only adopt a change that was made by hand, run `pulumi up --refresh` instead.",
    );
  if (byProgram.length > 0)
    paragraphs.push(
      `This run would delete or replace resources that your program protects: ${byProgram.join(", ")}. ` +
        "First remove their protection, such as the resource option `protect`, in a run of its own. " +
        "A resource inherits `protect` from its parent unless it sets `protect: false`.",
    );
  return paragraphs;
}

/** `deletionProtection` protects the cluster's VMs, its data disks, its CA's key, and one resource that holds the rest. */
function isProtectedBySetting(urn: string): boolean {
  const { type, name } = parseUrn(urn);
  if (clusterProtectedBy(urn) !== undefined) return true;
  if (type === TYPES.vm || type === TYPES.disk)
    return urn.includes(`${TYPES.controller}$${type}::`) && memberOf(name) !== undefined;
  return urn.includes(`${TYPES.cluster}$`) && /-pki-ca-\d+-key$/.test(name);
}
