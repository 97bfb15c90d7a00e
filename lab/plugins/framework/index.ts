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
} from "./plugin";
export { refreshedInputs } from "./refreshedInputs";
export { REQUESTED_VERSION, servePlugin } from "./serve";
export { encode, isMap, type PropertyMap, plain, Secret, UNKNOWN, type Value } from "./values";
