import { parseUrn } from "../../core/urn.ts";
import { type Caution, cautionsOf } from "./cautions.ts";
import { type Change, changesIn, membersIn, recordedOutputs, TYPES } from "./changes.ts";
import { requireAtMost } from "./input.ts";
import { changesOutsideCluster, type OutsideChange } from "./outsideCluster.ts";
import { applyOverrides, type OverrideResult, overridesFor } from "./overrides.ts";
import { readPreview } from "./preview.ts";
import { messagesIn, type ProgramMessages } from "./program.ts";
import { protectedResourcesIn, taintedResourcesIn } from "./protection.ts";
import { renewedCertificatesIn } from "./renewals.ts";
import { clusterRules } from "./rules/cluster.ts";
import { commandRules } from "./rules/commands.ts";
import { exposureRules } from "./rules/exposure.ts";
import { stoppedVmWarnings } from "./stoppedVms.ts";
import type { RuleInput, Violation } from "./violation.ts";

/** The most serious rules come first. */
const RULES = [clusterRules, exposureRules, commandRules];

/** A cluster has at most seven, so this leaves room for a stack with many clusters. */
const MAX_CONTROLLERS = 1000;

const EXIT_CODES = { safe: 0, unsafe: 1, incomplete: 2 } as const;

/** The program's and the guard's verdict on a run. It contains no secrets. */
export interface GuardReport extends OverrideResult {
  readonly reportVersion: 2;
  readonly stack: string;
  /** - `incomplete`: the preview itself failed, so it may not show every change. */
  readonly verdict: keyof typeof EXIT_CODES;
  readonly exitCode: 0 | 1 | 2;
  /** Why a reviewer has to read on, even if the verdict is `safe`. */
  readonly cautions: readonly Caution[];
  readonly program: ProgramMessages;
  /** The number of other errors in the preview. Their text is left out because it may contain secrets. */
  readonly previewErrors: number;
  /** The URNs of the protected resources that the run would fail to delete or replace. No override allows that. */
  readonly protectedResources: readonly string[];
  /** The URNs of the resources that the state marks as tainted, which makes Pulumi replace them. */
  readonly taintedResources: readonly string[];
  /** The URNs of the certificates that the run issues again, with no change to their key, CA or settings. */
  readonly renewedCertificates: readonly string[];
  readonly outsideCluster: readonly OutsideChange[];
  readonly resources: readonly Pick<Change, "op" | "type" | "name">[];
}

/** The overrides, and the stack's name in case the preview failed before naming it. */
export interface GuardInputs {
  /** Each has the form `RULE:SUBJECT`, and allows one violation. */
  readonly overrides?: readonly string[];
  /** The overrides in a pull request's description, for any stack. */
  readonly inBody?: readonly string[];
  readonly stack?: string | undefined;
}

/**
 * Decides whether a preview is safe for the etcd cluster. It uses the program's messages about its plan, and the
 * guard's rules for changes that the plan cannot see.
 *
 * @param json the parsed output of `pulumi preview --json`.
 * @throws GuardInputError if the input is not a valid preview.
 */
export function judgePreview(json: unknown, inputs: GuardInputs = {}): GuardReport {
  const { steps = [], diagnostics } = readPreview(json);
  const { program, errors } = messagesIn(diagnostics);
  const changes = changesIn(steps);
  const stack = steps[0] ? parseUrn(steps[0].urn).stack : (inputs.stack ?? "");
  const input = { stack, changes, ...membersBefore(changes), program };
  requireAtMost(MAX_CONTROLLERS, input.members.length, "the preview", "controllers");
  const violations: Violation[] = RULES.flatMap((rule) => rule(input));
  const isRefused = program.refusals.length > 0;
  const inBody = overridesFor(stack, inputs.inBody ?? []);
  const judged = applyOverrides(violations, inputs.overrides ?? [], inBody, isRefused);
  const isUnsafe = isRefused || judged.refused.length > 0 || judged.overrideProblems.length > 0;
  const isIncomplete = errors.length > 0 || program.settingsProblems.length > 0;
  const protectedResources = protectedResourcesIn({ steps, diagnostics }, changes);
  const ifComplete = protectedResources.length > 0 ? "unsafe" : "safe";
  const verdict = isUnsafe ? "unsafe" : isIncomplete ? "incomplete" : ifComplete;
  // A preview that has ended early lacks steps for that reason alone.
  const stayStopped = isRefused || isIncomplete ? [] : stoppedVmWarnings(program.changes, steps);
  const findings = {
    program: { ...program, warnings: [...program.warnings, ...stayStopped] },
    ...judged,
    previewErrors: errors.length,
    protectedResources,
    taintedResources: taintedResourcesIn(steps),
    renewedCertificates: renewedCertificatesIn(changes),
    outsideCluster: changesOutsideCluster(changes),
    resources: changes
      .filter(({ op, old, new: now }) => op !== "same" && (now ?? old)?.custom !== false)
      .map(({ op, type, name }) => ({ op, type, name })),
  };
  const cautions = cautionsOf(findings);
  return { reportVersion: 2, stack, verdict, exitCode: EXIT_CODES[verdict], cautions, ...findings };
}

/** Lists the existing members. A preview has no step for an unchanged VM, so those come from the outputs. */
function membersBefore(changes: readonly Change[]): Pick<RuleInput, "members" | "recordedMembers"> {
  const recordedMembers = recordedOutputs(changes).flatMap(membersIn);
  const vms = changes.flatMap(({ type, op, member }) =>
    type === TYPES.vm && op !== "create" && member ? [member] : [],
  );
  return { members: [...new Set([...recordedMembers, ...vms])], recordedMembers };
}
