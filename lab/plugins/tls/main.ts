import { REQUESTED_VERSION, servePlugin } from "../framework/index.ts";
import { tlsPlugin } from "./plugin.ts";

void servePlugin(tlsPlugin(REQUESTED_VERSION));
