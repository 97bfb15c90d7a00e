import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../../components/engine/settled.ts";

type Options = Record<string, unknown>;

/** Returns all options that the program gives a resource, with the name of each resource that they refer to. */
export async function optionsOf({ resource, opts }: pulumi.ResourceTransformationArgs): Promise<Options> {
  const fromPackage = optionsFromPackage(resource);
  const options: Options = {};
  for (const [name, given] of Object.entries(opts)) {
    if (given === undefined) continue;
    if (isDeepStrictEqual(given, fromPackage[name])) {
      if (name === "version") options.version = "<the package's version>";
      continue;
    }
    const value = await readable((await settled(given)).value);
    if (!isDeepStrictEqual(value, [])) options[name] = value;
  }
  // Their order means nothing, and can depend on timing.
  (options.dependsOn as string[] | undefined)?.sort();
  // This is how a resource waits for its turn without a dependency: see components/engine/turn.ts.
  const isDeferred = (entry: unknown) => entry instanceof Promise || pulumi.Output.isInstance(entry);
  if ([opts.dependsOn].flat().some(isDeferred)) options.isHeldBack = true;
  return options;
}

async function readable(value: unknown): Promise<unknown> {
  if (Array.isArray(value)) return Promise.all(value.map(readable));
  if (pulumi.Resource.isInstance(value)) return (await settled(value.urn)).value?.split("::").at(-1);
  return typeof value === "function" ? "<function>" : value;
}

/**
 * Returns the options that a provider's package adds by itself, such as `aliases` and `additionalSecretOutputs`. They
 * change between its versions. To find them, this constructs a blank resource, and stops before it is registered.
 */
function optionsFromPackage(resource: pulumi.Resource): Options {
  if (!pulumi.CustomResource.isInstance(resource)) return {};
  // Skip the program's own subclasses. Every class in a package has this static method.
  let packageClass = resource.constructor;
  while (!Object.hasOwn(packageClass, "isInstance")) packageClass = Object.getPrototypeOf(packageClass);
  // The SDK's own resources, such as Stash, belong to no provider.
  if (packageClass === pulumi.CustomResource) return {};
  let found: Options | undefined;
  const stop: pulumi.ResourceTransformation = ({ opts }) => {
    found = { ...opts };
    throw new Error("stopped before the registration");
  };
  try {
    // With `urn`, the constructor requires no inputs.
    Reflect.construct(packageClass, ["blank", {}, { urn: "blank", transformations: [stop] }]);
  } catch (error) {
    if (!found) throw error;
  }
  return found ?? {};
}
