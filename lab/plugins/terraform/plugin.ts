import { type FunctionHandler, type PluginDefinition, type PropertyMap, plain } from "../framework/index.ts";
import { mapValues, toPulumi, toTerraform } from "./convert.ts";
import { type Call, startProvider } from "./provider.ts";
import { orThrow, Resource } from "./resource.ts";
import { type Shape, shapesOf } from "./shapes.ts";
import { type PluginName, TOKENS } from "./tokens.ts";

/** Where a provider is, and a directory in which the plugin may keep what it has learned about it. */
export interface ProviderFiles {
  readonly binary: string;
  readonly cacheDir: string;
}

/** A Pulumi plugin that hands every call to the Terraform provider that the official plugin wraps. */
export async function terraformPlugin(
  name: PluginName,
  version: string,
  { binary, cacheDir }: ProviderFiles,
): Promise<PluginDefinition> {
  const call = await startProvider(binary);
  const shapes = await shapesOf(name, call, cacheDir);
  const shapeOf = (token: string): Shape => shapes[token] as Shape;
  return {
    name,
    version,
    acceptsSecrets: false,
    async configure(settings) {
      // The engine sends a setting that is a list or an object as JSON.
      const decoded = mapValues(settings, (value) =>
        typeof value === "string" && /^[[{]/.test(value) ? JSON.parse(value) : value,
      );
      const config = toTerraform(shapeOf("provider"), decoded);
      orThrow(await call("Configure", { terraformVersion: "1.11.0", config }), "configuring");
    },
    resources: Object.keys(TOKENS[name].resources).map((type) => new Resource(type, shapeOf(type), call)),
    functions: Object.keys(TOKENS[name].lookUps).map((token) => lookUp(token, shapeOf(token), call)),
  };
}

function lookUp(token: string, shape: Shape, call: Call): FunctionHandler {
  return {
    token,
    async invoke(args) {
      const request = { type: shape.terraformType, config: toTerraform(shape, args) };
      orThrow(await call("ValidateDataSourceConfig", request), `invoking ${token}`);
      const { state } = orThrow(await call("ReadDataSource", request), `invoking ${token}`);
      return plain<PropertyMap>(toPulumi(shape, state ?? {}));
    },
  };
}
