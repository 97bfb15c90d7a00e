import { shellQuote } from "../../core/controller/shell.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { isEmpty, type PropertyDifference } from "./differences.ts";

// The changes to a firewall rule that one `pulumi up --refresh` does not revert. Each function returns the words after
// `gcloud compute` that have to run first, or undefined if there are none.

type Inputs = StateResource["inputs"];

/** Reverts all such changes of a rule with one command, so that the first try closes the port. */
export function firewallRepair(
  inputs: Inputs,
  differences: readonly PropertyDifference[],
): string | undefined {
  const name = shellQuote(String(inputs.name));
  const differenceIn = (property: string) => differences.find(({ path }) => path === property);
  const isAdded = (property: string) => differenceIn(property) && isEmpty(inputs[property]);
  // Someone has recreated the rule. The provider would update it in place, but its action and network cannot be changed.
  if (isAdded("denies") || differenceIn("network")) return `firewall-rules delete ${name}`;
  const flags = [
    ...(isAdded("sourceRanges") || isOnlyOpenRange(differenceIn("sourceRanges")?.found)
      ? sourceFlags(inputs)
      : []),
    // This property is computed: without an input, the provider accepts any value.
    ...(isAdded("destinationRanges") ? ["--destination-ranges="] : []),
  ];
  return flags.length > 0 ? `firewall-rules update ${name} ${flags.join(" ")}` : undefined;
}

/**
 * After a refresh has recorded 0.0.0.0/0, the state no longer says which sources to go back to. The two halves of that
 * range admit the same addresses, and the provider does remove them.
 */
export function openRangeSplit({ name, sourceRanges }: Inputs): string | undefined {
  if (!isOnlyOpenRange(sourceRanges)) return undefined;
  return `firewall-rules update ${shellQuote(String(name))} --source-ranges=0.0.0.0/1,128.0.0.0/1`;
}

/**
 * The provider takes this for Google's default, and keeps it on a rule that declares no range. Before version 8.12, it
 * also keeps it beside a rule's only range, and removes it only in a second update.
 */
function isOnlyOpenRange(ranges: unknown): boolean {
  return String(ranges) === "0.0.0.0/0";
}

/** A rule without any source admits everyone, so the command that removes a range has to put the declared sources back. */
function sourceFlags({ sourceRanges, sourceTags, sourceServiceAccounts }: Inputs): string[] {
  const ranges = listFlag("source-ranges", sourceRanges);
  const others = [
    ...listFlag("source-tags", sourceTags),
    ...listFlag("source-service-accounts", sourceServiceAccounts),
  ];
  return ranges.length === 0 && others.length > 0 ? ["--source-ranges=", ...others] : [...ranges, ...others];
}

function listFlag(flag: string, values: unknown): string[] {
  return Array.isArray(values) && values.length > 0 ? [`--${flag}=${shellQuote(values.join(","))}`] : [];
}
