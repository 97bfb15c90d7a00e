// The plan cannot see that protection will stop a run if the cause is a flag, an edit of the program, or a state that
// differs from Google Cloud. This finds those cases in the preview.

import { PROTECTION_ADVICE, PROTECTION_GUIDE } from "../../core/plan/protection.ts";
import { parseUrn } from "../../core/urn.ts";
import { type Change, clusterProtectedBy, memberOf, TYPES } from "./changes.ts";
import type { Preview, PreviewStep } from "./preview.ts";

/**
 * The engine's errors for replacing and for deleting a resource with `protect`, which have no code. Only their text has
 * that resource's URN: the diagnostic's own may be of another resource, whose replacement would delete it.
 */
const PROTECT_ERROR = /\s(?:as it is currently marked for protection|because it is protected)/;

function protectedUrnIn(message: string): string | undefined {
  const end = message.search(PROTECT_ERROR);
  const line = end < 0 ? "" : message.slice(message.lastIndexOf("\n", end - 1) + 1, end);
  return /resource "(urn:[^"]+)"/.exec(line)?.[1];
}

/** Returns the URNs of the protected resources that this run would have to delete or replace. */
export function protectedResourcesIn(
  { steps = [], diagnostics }: Preview,
  changes: readonly Change[],
): string[] {
  const stepsOf = Map.groupBy(
    steps.filter(({ oldState }) => oldState),
    ({ urn }) => urn,
  );
  const isRefreshed = steps.some(({ op }) => op === "refresh");
  const urns = [
    ...diagnostics.flatMap(({ severity, message = "" }) =>
      severity === "error" ? (protectedUrnIn(message) ?? []) : [],
    ),
    ...changes
      .filter((change) => deletesProtectedVm(change, stepsOf.get(change.urn) ?? [], isRefreshed))
      .map(({ urn }) => urn),
  ];
  return [...new Set(urns)].sort();
}

/** The provider checks a VM's own protection only when it deletes the VM, so such a preview succeeds. */
function deletesProtectedVm(
  { type, op }: Change,
  own: readonly PreviewStep[],
  isRefreshed: boolean,
): boolean {
  if (type !== TYPES.vm || (op !== "delete" && op !== "replace")) return false;
  // With --refresh, a resource's first step is what the refresh found. If that is `delete`, the VM is already gone.
  if (own[0]?.op === "delete" && isRefreshed) return false;
  const recorded = own.at(-1)?.oldState;
  return (recorded?.outputs ?? recorded?.inputs)?.deletionProtection === true && !recorded?.retainOnDelete;
}

/** Returns the URNs of the resources that this run replaces because the state marks them as tainted. */
export function taintedResourcesIn(steps: readonly PreviewStep[]): string[] {
  return [...new Set(steps.flatMap(({ urn, oldState }) => (oldState?.taint ? [urn] : [])))].sort();
}

/** Says what protects these resources and how to lift it, in paragraphs. */
export function explainProtection(urns: readonly string[], taintedUrns: readonly string[] = []): string[] {
  const namesIn = (some: string[]) => some.map((urn) => parseUrn(urn).name).sort();
  const tainted = namesIn(urns.filter((urn) => taintedUrns.includes(urn)));
  const others = urns.filter((urn) => !taintedUrns.includes(urn));
  const bySetting = namesIn(others.filter(isProtectedBySetting));
  const byProgram = namesIn(others.filter((urn) => !isProtectedBySetting(urn)));
  const paragraphs: string[] = [];
  if (tainted.length > 0)
    paragraphs.push(
      `These protected resources are tainted in Pulumi's state, so every run tries to replace them: ${tainted.join(", ")}.`,
      `First run \`pulumi state untaint --all\`. If you do mean to replace them, then turn the protection off and use --replace: ${PROTECTION_GUIDE}`,
    );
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
