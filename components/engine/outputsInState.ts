import * as pulumi from "@pulumi/pulumi";
import { record } from "../../core/json.ts";
import { settled } from "./settled.ts";

/**
 * Returns the outputs that Pulumi's state has for a resource, once this run has registered it.
 *
 * The resource's own properties do not tell, because the SDK fills in each missing output with the input of that name,
 * even if `--target` has kept Pulumi from applying that input. This makes the call behind the resource option `urn`.
 */
export async function outputsInState(resource: pulumi.Resource): Promise<Readonly<Record<string, unknown>>> {
  const { value: urn } = await settled(resource.urn);
  const { state } = await pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn });
  return record(state);
}
