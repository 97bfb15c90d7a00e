// main.ts gcp|tls ENGINE: the scripts in ../bin start this instead of a stand-in if the lab has chosen the providers.

import { join } from "node:path";
import { REQUESTED_VERSION, servePlugin } from "../framework";
import { terraformPlugin } from "./plugin";
import type { PluginName } from "./tokens";

const name = process.argv[2] as PluginName;
const directory = String(process.env.ETCD_LAB_PROVIDER_LINKS);

void terraformPlugin(name, String(REQUESTED_VERSION), {
  binary: join(directory, name),
  cacheDir: directory,
}).then(servePlugin);
