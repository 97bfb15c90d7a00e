import { labelsOf } from "./compute.ts";
import type { Config } from "./config.ts";
import type { Plain, Props } from "./fields.ts";

const ATTRIBUTION_LABEL = "goog-pulumi-provisioned";

/**
 * The labels that a resource will have: `pulumiLabels` are those that the plugin manages, and `effectiveLabels` also has
 * those that were added by hand.
 *
 * @param state undefined for a new resource
 */
export function plannedLabels(
  given: Plain,
  state: Props | undefined,
  { addsAttributionLabel }: Config,
): Props {
  if (typeof given === "symbol") return { pulumiLabels: given, effectiveLabels: given };
  const [managed, live] = [labelsOf(state?.pulumiLabels), labelsOf(state?.effectiveLabels)];
  // The official plugin adds its label only when it creates the resource.
  const isAttributed = addsAttributionLabel && (!state || ATTRIBUTION_LABEL in live);
  const pulumiLabels = {
    ...(isAttributed ? { [ATTRIBUTION_LABEL]: "true" } : {}),
    ...withEmptiedKept(given, live),
  };
  const foreign = Object.fromEntries(Object.entries(live).filter(([key]) => !(key in managed)));
  return { pulumiLabels, effectiveLabels: { ...foreign, ...pulumiLabels } };
}

/** The official plugin cannot tell an empty value from an unset one, so an emptied label keeps its value (pulumi-gcp#2083). */
export function withEmptiedKept(given: Plain, live: Plain): Props {
  const entries = Object.entries(labelsOf(given));
  return Object.fromEntries(entries.map(([key, value]) => [key, value || (labelsOf(live)[key] ?? "")]));
}
