// NODE_COMPILE_CACHE would also reach the Pulumi program, which would then start faster in the lab than it does for users.
import { enableCompileCache } from "node:module";
import { join } from "node:path";

enableCompileCache(join(import.meta.dirname, "../../node_modules/.cache/node"));
