// Loaded before a checkout's program, tool or lab, because stripping the sources' types is the slowest part of a start.
import { enableCompileCache } from "node:module";
import { join } from "node:path";

// The default directory is in /tmp, where other users could plant code.
enableCompileCache(join(import.meta.dirname, "../../node_modules/.cache/node"));
