export {
  type Checked,
  type Context,
  type Difference,
  type DiffKind,
  type FunctionHandler,
  NO_DIFFERENCE,
  PartialError,
  type PluginDefinition,
  type ResourceHandler,
  type Saved,
} from "./plugin.ts";
export { refreshedInputs } from "./refreshedInputs.ts";
export { REQUESTED_VERSION, servePlugin } from "./serve.ts";
export { encode, isMap, type PropertyMap, plain, Secret, UNKNOWN, type Value } from "./values.ts";
