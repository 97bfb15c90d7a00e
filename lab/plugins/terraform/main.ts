// main.ts gcp|tls ENGINE: the scripts in ../bin start this instead of a stand-in if the lab has chosen the providers.

import { join } from "node:path";
import { REQUESTED_VERSION, servePlugin } from "../framework/index.ts";
import { terraformPlugin } from "./plugin.ts";
import type { PluginName } from "./tokens.ts";

const name = process.argv[2] as PluginName;
const directory = String(process.env.ETCD_LAB_PROVIDER_LINKS);

void terraformPlugin(name, String(REQUESTED_VERSION), {
  binary: join(directory, name),
  cacheDir: directory,
}).then(servePlugin);
