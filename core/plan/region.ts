import { SETTINGS, type Settings } from "../settings/index.ts";
import { hasDisks } from "./generation.ts";
import type { Observed } from "./observed.ts";

/**
 * Refuses a new cluster in the default region if the provider names another. Anyone who sets only the provider's region
 * probably expects the cluster to be there too, and it cannot be moved later.
 */
export function regionProblem(observed: Observed, settings: Settings): string {
  if (exists(observed) || !isElsewhere(observed, settings)) return "";
  const { providerRegion, hasExplicitProvider } = observed;
  const source = hasExplicitProvider ? "the provider's region" : "gcp:region";
  return (
    `region: got ${JSON.stringify(settings.region)}, but ${source} is ${JSON.stringify(providerRegion)}; a cluster cannot be moved later. ` +
    `Set region and zones to those of ${providerRegion}, or ${source} to ${settings.region}`
  );
}

/** Warns about an existing cluster of that kind. Before format 8b7490b2, an explicit provider's region was not checked. */
export function regionWarning(observed: Observed, settings: Settings): string {
  if (!exists(observed) || !observed.hasExplicitProvider || !isElsewhere(observed, settings)) return "";
  return (
    `the cluster runs in ${settings.region}, although its provider's region is ${observed.providerRegion}. ` +
    "To move it, create a new stack with region and zones set, and restore a backup there: docs/operate/restore.md#restore-to-another-stack-or-an-older-version"
  );
}

function exists(observed: Observed): boolean {
  return observed.last !== undefined || hasDisks(observed);
}

function isElsewhere({ providerRegion }: Observed, { region }: Settings): boolean {
  return providerRegion !== undefined && providerRegion !== region && region === SETTINGS.region.default;
}
