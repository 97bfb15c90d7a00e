import { isMap, type PropertyMap, type Value } from "./values.ts";

/**
 * The inputs after a refresh, as Pulumi's bridge to Terraform computes them: those that were set, with their live values.
 * So an image family becomes the image's link, and an item that someone added to a list is left out.
 */
export function refreshedInputs(inputs: PropertyMap, outputs: PropertyMap): PropertyMap {
  const kept = Object.keys(inputs).filter((key) => outputs[key] !== undefined);
  return Object.fromEntries(kept.map((key) => [key, refreshed(inputs[key], outputs[key])]));
}

function refreshed(input: Value, live: Value): Value {
  if (Array.isArray(input) && Array.isArray(live))
    return input.slice(0, live.length).map((item, index) => refreshed(item, live[index]));
  return isMap(input) && isMap(live) ? refreshedInputs(input, live) : live;
}
