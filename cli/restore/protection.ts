// A restore's `pulumi up` refreshes the state, so a change made by hand can make it replace a VM that is protected.

import { shellQuote } from "../../core/controller/shell.ts";
import { at } from "../../core/json.ts";
import { listed } from "../../core/plan/messages.ts";
import { PROTECTION_GUIDE, unprotectCommand } from "../../core/plan/protection.ts";
import { pulumiCommand } from "../../core/toolCommand.ts";
import { parseUrn } from "../../core/urn.ts";
import { changesIn, TYPES } from "../guard/changes.ts";
import { type Preview, type PreviewStep, UNKNOWN_VALUE } from "../guard/preview.ts";
import { protectedResourcesIn } from "../guard/protection.ts";
import { addedControllersAdvice, addedOwnerOf } from "./addedControllers.ts";
import type { RestoreContext } from "./context.ts";

/** A protected resource that the restore's `pulumi up` would delete or replace. */
export interface Obstacle {
  readonly urn: string;
  /** False if the preview may show the replacement only because an input is not known yet. */
  readonly isCertain: boolean;
  readonly isReplaced: boolean;
  /** Whether Pulumi's `protect` is in the way. A VM can have Compute Engine's own protection too, or only that. */
  readonly hasProtectOption: boolean;
  /** The properties that force the replacement, for the operator to read. */
  readonly causes: readonly string[];
  /** The resource as the refresh has found it. */
  readonly outputs: Readonly<Record<string, unknown>>;
}

/** Finds the protected resources in a preview, which may have failed because of them. */
export function obstaclesIn(preview: Preview): Obstacle[] {
  const { steps = [], diagnostics } = preview;
  const changes = changesIn(steps);
  const inErrors = protectedResourcesIn({ diagnostics }, []);
  return protectedResourcesIn(preview, changes).map((urn) => {
    const own = steps.filter((step) => step.urn === urn);
    const { op, new: wanted } = changes.find((change) => change.urn === urn) ?? {};
    const outputs = own.findLast(({ oldState }) => oldState)?.oldState?.outputs ?? {};
    const replacing = own.filter((step) => step.op.includes("replace"));
    const known = replacingPaths(replacing).filter((path) => isKnown(wanted?.inputs, path));
    return {
      urn,
      isCertain: inErrors.includes(urn) || op === "delete" || known.length > 0,
      isReplaced: op !== "delete",
      hasProtectOption: inErrors.includes(urn),
      causes: known.map((path) => describeCause(path, outputs, wanted?.inputs)),
      outputs,
    };
  });
}

/** Only the detailed diff has the properties of `replaceOnChanges`, and a provider need not return such a diff. */
function replacingPaths(steps: readonly PreviewStep[]): string[] {
  const detailed = steps
    .flatMap(({ detailedDiff }) => Object.entries(detailedDiff ?? {}))
    .flatMap(([path, { kind }]) => (kind.endsWith("-replace") ? [path] : []));
  return [...new Set(detailed.length > 0 ? detailed : steps.flatMap((step) => step.replaceReasons ?? []))];
}

/** The keys in a property path such as `networkInterfaces[0].networkIp`. */
function keysOf(path: string): string[] {
  return path.split(/[.[\]"]+/).filter(Boolean);
}

/** This looks at the whole top-level property, because an unknown value can stand for any level of it. */
function isKnown(inputs: unknown, path: string): boolean {
  return !JSON.stringify(at(inputs, ...keysOf(path).slice(0, 1)) ?? null).includes(UNKNOWN_VALUE);
}

/** Only numbers are quoted, because a text can be a whole script, or contain a secret. */
function describeCause(path: string, found: unknown, wanted: unknown): string {
  const [from, to] = [found, wanted].map((values) => at(values, ...keysOf(path)));
  return typeof from === "number" && typeof to === "number"
    ? `its ${path} is ${from}, but this checkout asks for ${to}`
    : `its ${path} differs from what this checkout asks for`;
}

/** Names the resources, the causes and the way out. Returns an empty string if there is no obstacle. */
export function explainObstacles(obstacles: readonly Obstacle[], context: RestoreContext): string {
  const lines = obstacles.map(({ urn, isReplaced, causes }) => {
    const because = causes.length > 0 ? `, because ${causes.join(", and ")}` : "";
    return `${parseUrn(urn).name} would be ${isReplaced ? "replaced" : "deleted"}${because}`;
  });
  // Replacing a controller's VM loses no data. Nothing else should be unprotected by pasting a command during an outage.
  const steps = obstacles.every((obstacle) => obstacle.isReplaced && isControllerVm(obstacle, context))
    ? [
        "If the VM was changed by hand, remove its protection with these commands, and run the restore again. It then replaces the VM, and keeps its data disk:",
        ...obstacles.flatMap((obstacle) => commandsFor(obstacle, context)).map((command) => `  ${command}`),
      ]
    : [`Otherwise, first remove the protection by hand: ${PROTECTION_GUIDE}`];
  const owners = obstacles.map(({ urn, isReplaced }) =>
    isReplaced ? undefined : addedOwnerOf(urn, context),
  );
  return listed(
    "the restore's `pulumi up` would fail, because these resources are protected from deletion:",
    lines,
    ...(owners.every(Boolean)
      ? []
      : ["If the cause is an undeployed change, revert it, or check out the deployed commit.", ...steps]),
    ...addedControllersAdvice(
      owners,
      `remove the protection by hand, and restore again with --allow-deletions. Skip the guide's \`pulumi up\`, because the restore runs its own: ${PROTECTION_GUIDE}`,
    ),
  );
}

function isControllerVm({ urn }: Obstacle, { facts }: RestoreContext): boolean {
  const { name } = parseUrn(urn);
  return (
    urn.includes(`${TYPES.controller}$${TYPES.vm}::`) &&
    facts.controllers.some((controller) => controller.name === name)
  );
}

function commandsFor({ urn, outputs, hasProtectOption }: Obstacle, { options }: RestoreContext): string[] {
  const place = { project: String(outputs.project), zone: String(outputs.zone) };
  return [
    ...(outputs.deletionProtection === true ? [unprotectCommand(parseUrn(urn).name, place)] : []),
    ...(hasProtectOption ? [pulumiCommand(`state unprotect ${shellQuote(urn)}`, options)] : []),
  ];
}
