import type { Target } from "../kind.ts";
import type { OperationError } from "../operations.ts";
import { baseName } from "../paths.ts";
import type { Resource, Store } from "../store.ts";
import { conditionsOf } from "./conditions.ts";

/**
 * Returns the error with which an insert or start fails if the zone has no capacity for the instance.
 * https://cloud.google.com/compute/docs/resource-error
 */
export function stockoutOf(
  { machineType }: Resource,
  { project, scope }: Target,
  store: Store,
): OperationError | undefined {
  const [zone, type] = [baseName(scope), baseName(String(machineType))];
  const isOut = conditionsOf(store).stockouts.some(
    (stockout) => stockout.zone === zone && type.startsWith(stockout.family ? `${stockout.family}-` : ""),
  );
  if (!isOut) return undefined;
  return {
    httpStatus: [503, "SERVICE UNAVAILABLE"],
    code: "ZONE_RESOURCE_POOL_EXHAUSTED",
    message: `The zone 'projects/${project}/${scope}' does not have enough resources available to fulfill the request.  Try a different zone, or try again later.`,
  };
}
