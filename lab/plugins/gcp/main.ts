import { REQUESTED_VERSION, servePlugin } from "../framework/index.ts";
import { gcpPlugin } from "./plugin.ts";

void servePlugin(gcpPlugin(REQUESTED_VERSION));
