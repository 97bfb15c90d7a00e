import * as grpc from "@grpc/grpc-js";
import {
  type ILanguageRuntimeServer,
  LanguageRuntimeService,
} from "@pulumi/pulumi/proto/language_grpc_pb.js";
import language from "@pulumi/pulumi/proto/language_pb.js";
import pluginPb from "@pulumi/pulumi/proto/plugin_pb.js";
import emptyPb from "google-protobuf/google/protobuf/empty_pb.js";
import { serveEngine } from "../plugins/framework/serveEngine.ts";
import { requiredPackages } from "./requiredPackages.ts";
import { runPolicyPack, runProgram } from "./run.ts";

// The stand-in for Pulumi's Node.js language host, for an engine that setup has built from source. The engine gets
// "unimplemented" for every method that is missing here. lab/differences.md lists how it differs from Pulumi's host.

const engineAddress = process.argv.at(-1) ?? "";
const cancelled = new AbortController();
const running: Promise<unknown>[] = [];

const host: Partial<ILanguageRuntimeServer> = {
  getPluginInfo: (_, respond) => respond(null, new pluginPb.PluginInfo()),
  getRequiredPackages({ request }, respond) {
    const packages = requiredPackages(request.getInfo()?.getProgramDirectory() ?? ".");
    respond(null, new language.GetRequiredPackagesResponse().setPackagesList(packages));
  },
  run(call, respond) {
    const response = runProgram(call.request, engineAddress, cancelled.signal).catch((error: Error) =>
      new language.RunResponse().setError(error.message),
    );
    running.push(response.then((value) => respond(null, value)));
  },
  runPlugin(call) {
    const ended = runPolicyPack(call.request, (output) => call.write(output), cancelled.signal).then(
      () => call.end(),
      (error: Error) => call.emit("error", { code: grpc.status.UNKNOWN, details: error.message }),
    );
    running.push(ended);
  },
  cancel(_, respond) {
    cancelled.abort();
    respond(null, new emptyPb.Empty());
  },
};

async function shutDown(): Promise<void> {
  cancelled.abort();
  await Promise.all(running);
  process.exit(0);
}

// The engine stops its host with SIGINT. If it is killed instead, its end of stdin closes.
process.on("SIGINT", shutDown);
process.stdin.on("end", shutDown).resume();
void serveEngine(LanguageRuntimeService, host as grpc.UntypedServiceImplementation);
