import { z } from "zod";
import { at } from "../../core/json.ts";
import { GuardInputError, requireAtMost } from "./input.ts";

/** Pulumi's placeholder for a value that is unknown until `up` runs. */
export const UNKNOWN_VALUE = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

const KNOWN_OPS =
  /^(same|create|update|delete|replace|refresh|(create|read|import)(-replacement)?|(delete|discard)-replaced|discard|remove-pending-replace)$/;

const Values = z.record(z.string(), z.unknown());

/** A resource's state in a preview: the fields of the engine's ResourceV3 that the guard reads. */
const ResourceState = z.object({
  custom: z.boolean().optional(),
  /** True for a leftover of an earlier, interrupted replacement. */
  delete: z.boolean().optional(),
  /** True after `pulumi state taint`, which makes every run replace it. */
  taint: z.boolean().optional(),
  retainOnDelete: z.boolean().optional(),
  inputs: Values.optional(),
  outputs: Values.optional(),
});
export type ResourceState = z.infer<typeof ResourceState>;

const PreviewStep = z.object({
  op: z.string().regex(KNOWN_OPS, "an unknown operation"),
  urn: z.string().regex(/^urn:pulumi:.+::.+::.+::.+$/s, "not a URN"),
  oldState: ResourceState.optional(),
  newState: ResourceState.optional(),
  /** The top-level properties for which the provider asks for a replacement. */
  replaceReasons: z.array(z.string()).nullish(),
  /** How each changed property differs, by its path. A kind such as `update-replace` forces a replacement. */
  detailedDiff: z.record(z.string(), z.object({ kind: z.string() })).nullish(),
});
export type PreviewStep = z.infer<typeof PreviewStep>;

/** What `pulumi preview --json` prints: pulumi/pulumi, pkg/display/json.go, PreviewDigest. */
const Preview = z.object({
  steps: z.array(PreviewStep).optional(),
  changeSummary: Values.optional(),
  diagnostics: z
    .array(z.object({ message: z.string(), severity: z.string(), urn: z.string() }).partial())
    .default([]),
});
export type Preview = z.infer<typeof Preview>;

/** The ceiling for a preview's steps, and for its diagnostics. */
const MAX_ENTRIES = 50_000;

/** Checks that parsed JSON is a preview. @throws GuardInputError naming the invalid field. */
export function readPreview(json: unknown): Preview {
  for (const field of ["steps", "diagnostics"]) {
    const list = at(json, field);
    if (Array.isArray(list)) requireAtMost(MAX_ENTRIES, list.length, "the preview", field);
  }
  const { data, error } = Preview.safeParse(json);
  const [issue] = error?.issues ?? [];
  if (!data) throw notPreview(`${issue?.path.join(".") || "the input"}: ${issue?.message}`);
  const { steps, changeSummary, diagnostics } = data;
  // If the program cannot start, its preview has only the error.
  const hasFailed = diagnostics.some(({ severity }) => severity === "error");
  if (!steps && !changeSummary && !hasFailed)
    throw notPreview("the input has neither steps nor a changeSummary");
  if (!steps?.length && Object.entries(changeSummary ?? {}).some(([op, count]) => op !== "same" && count))
    throw notPreview("the changeSummary counts changes, but there are no steps");
  return data;
}

function notPreview(problem: string): GuardInputError {
  const fix = "give the guard the unmodified stdout of `pulumi preview --json`";
  return new GuardInputError(`${problem}; ${fix}`);
}
