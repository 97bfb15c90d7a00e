import type { Settings } from "../settings/index.ts";
import { GENERATION_LABEL } from "./generation.ts";
import type { Observed } from "./observed.ts";
import { STACK_LABEL } from "./vmShape.ts";

/** Without any labels, the provider leaves those of the boot disks as they are. */
export const KEEP_ONE_LABEL = "If it is your only label, put another in its place for the first run";

/**
 * The provider takes an empty value to mean that a label keeps the value that it has, and reports success:
 * https://github.com/pulumi/pulumi-gcp/issues/2083. Only Google's values show this, because the outputs record the
 * empty one.
 */
export function emptiedLabelWarnings({ controllers }: Observed, { labels }: Settings): string[] {
  const shown = Object.values(controllers).flatMap(({ vm, disk }) => [vm?.labels, disk?.labels]);
  const kept = shown
    .flatMap((each) => Object.entries(each ?? {}))
    .filter(([key, value]) => value !== "" && labels[key] === "")
    .filter(([key]) => key !== STACK_LABEL && key !== GENERATION_LABEL);
  return [...new Map(kept)].map(
    ([key, value]) =>
      `labels: got "" for ${key}, but the provider cannot empty a label, so it stays ${JSON.stringify(value)}. ` +
      `Remove the label in one run, and add it with the empty value in the next. ${KEEP_ONE_LABEL}`,
  );
}
