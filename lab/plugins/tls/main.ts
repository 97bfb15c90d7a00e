import { REQUESTED_VERSION, servePlugin } from "../framework";
import { tlsPlugin } from "./plugin";

void servePlugin(tlsPlugin(REQUESTED_VERSION));
