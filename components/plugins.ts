// An import path of an earlier release. See docs/develop/compatibility.md.
export { startPlugins } from "./compatibility";
