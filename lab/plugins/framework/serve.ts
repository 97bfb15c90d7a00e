import * as grpc from "@grpc/grpc-js";
import { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb.js";
import enginePb from "@pulumi/pulumi/proto/engine_pb.js";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb.js";
import type { PluginDefinition } from "./plugin.ts";
import { serveEngine } from "./serveEngine.ts";
import { providerService } from "./service.ts";

/** The version that the engine asked for, which lab/toolchain/steps/plugins.sh passes on. */
export const REQUESTED_VERSION = process.env.ETCD_LAB_PLUGIN_VERSION;

/** Serves a plugin until the engine stops it. */
export async function servePlugin(plugin: PluginDefinition): Promise<void> {
  await serveEngine(ResourceProviderService, providerService(plugin, engineLog(process.argv.at(-1) ?? "")));
  // The engine stops plugins with a signal, or has died. Either way, there is nothing to clean up.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => process.exit(0));
}

/** Sends log lines to the engine, as the official command plugin does: a terminal shows each until the next one. */
export function engineLog(address: string): (urn: string, message: string) => Promise<void> {
  const client = new EngineClient(address, grpc.credentials.createInsecure());
  return (urn, message) => {
    const request = new enginePb.LogRequest();
    request.setUrn(urn);
    request.setSeverity(enginePb.LogSeverity.INFO);
    request.setMessage(message);
    request.setEphemeral(true);
    // A lost line must not fail the operation.
    return new Promise((resolve) => client.log(request, () => resolve()));
  };
}
