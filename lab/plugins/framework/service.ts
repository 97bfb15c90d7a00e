import * as grpc from "@grpc/grpc-js";
import pluginPb from "@pulumi/pulumi/proto/plugin_pb.js";
import pb from "@pulumi/pulumi/proto/provider_pb.js";
import statusPb from "@pulumi/pulumi/proto/status_pb.js";
import anyPb from "google-protobuf/google/protobuf/any_pb.js";
import emptyPb from "google-protobuf/google/protobuf/empty_pb.js";
import structPb, { type JavaScriptValue } from "google-protobuf/google/protobuf/struct_pb.js";
import {
  type Context,
  PartialError,
  type PluginDefinition,
  type ResourceHandler,
  type Saved,
} from "./plugin.ts";
import { decodeMap, encode, type PropertyMap } from "./values.ts";

type Call = (request: never) => Promise<unknown>;

/**
 * Implements the provider protocol (proto/pulumi/provider.proto) with a plugin's handlers. Any other call is answered
 * as unimplemented, which the engine tolerates.
 */
export function providerService(
  plugin: PluginDefinition,
  log: (urn: string, message: string) => Promise<void>,
): grpc.UntypedServiceImplementation {
  const cancelled = new AbortController();
  const handlerOf = (urn: string): ResourceHandler => {
    const type = urn.split("::")[2]?.split("$").pop() ?? "";
    return known(plugin, type, plugin.resources, (resource) => resource.type);
  };
  /**
   * Runs an operation, and waits until the engine has its log lines, as the official command plugin does. Pulumi prints
   * the resource's status with each line, so a late line would look like a second "created" or "updated".
   */
  const withContext = async <T>(
    urn: string,
    operation: (context: Context) => T | Promise<T>,
    preview = false,
  ): Promise<T> => {
    const deliveries: Promise<void>[] = [];
    try {
      return await operation({
        urn,
        preview,
        signal: cancelled.signal,
        log: (message) => deliveries.push(log(urn, message)),
      });
    } finally {
      await Promise.all(deliveries);
    }
  };

  const calls: Readonly<Record<string, Call>> = {
    async getPluginInfo() {
      const info = new pluginPb.PluginInfo();
      info.setVersion(plugin.version);
      return info;
    },
    async diffConfig() {
      const response = new pb.DiffResponse();
      // This makes the engine compare the settings itself. If told that nothing changed, it would keep the old ones.
      response.setChanges(pb.DiffResponse.DiffChanges.DIFF_UNKNOWN);
      return response;
    },
    async configure(request: pb.ConfigureRequest) {
      await plugin.configure?.(mapOf(request.getArgs()));
      const response = new pb.ConfigureResponse();
      response.setAcceptsecrets(plugin.acceptsSecrets);
      response.setSupportspreview(true);
      return response;
    },
    async cancel() {
      cancelled.abort();
      return new emptyPb.Empty();
    },

    async check(request: pb.CheckRequest) {
      const urn = request.getUrn();
      const { inputs, failures } = await withContext(urn, (context) =>
        handlerOf(urn).check(mapOf(request.getNews()), context),
      );
      const response = new pb.CheckResponse();
      response.setInputs(struct(inputs));
      response.setFailuresList(
        failures.map((reason) => {
          const failure = new pb.CheckFailure();
          failure.setReason(reason);
          return failure;
        }),
      );
      return response;
    },
    async diff(request: pb.DiffRequest) {
      const old = savedOf(request, request.getOlds());
      const { diffs, replaces, deleteBeforeReplace, detailed } = await handlerOf(request.getUrn()).diff(
        old,
        mapOf(request.getNews()),
        request.getIgnorechangesList(),
      );
      const response = new pb.DiffResponse();
      const { DIFF_NONE, DIFF_SOME } = pb.DiffResponse.DiffChanges;
      response.setChanges(diffs.length === 0 ? DIFF_NONE : DIFF_SOME);
      response.setDiffsList([...diffs]);
      response.setReplacesList([...replaces]);
      response.setDeletebeforereplace(deleteBeforeReplace);
      response.setHasdetaileddiff(Object.keys(detailed).length > 0);
      for (const [path, kind] of Object.entries(detailed)) {
        const detail = new pb.PropertyDiff();
        detail.setKind(pb.PropertyDiff.Kind[kind]);
        response.getDetaileddiffMap().set(path, detail);
      }
      return response;
    },
    async create(request: pb.CreateRequest) {
      refuseTimeout(request);
      const [urn, news] = [request.getUrn(), mapOf(request.getProperties())];
      const made = withContext(urn, (context) => handlerOf(urn).create(news, context), request.getPreview());
      const { id, outputs } = await made.catch(reportPartial(news));
      const response = new pb.CreateResponse();
      response.setId(id);
      response.setProperties(struct(outputs));
      return response;
    },
    async read(request: pb.ReadRequest) {
      const { read = async (old) => old } = handlerOf(request.getUrn());
      const outputs = mapOf(request.getProperties());
      const found = await read({ id: request.getId(), inputs: mapOf(request.getInputs()), outputs });
      const response = new pb.ReadResponse();
      if (!found) return response;
      response.setId(found.id);
      response.setInputs(struct(found.inputs));
      response.setProperties(struct(found.outputs));
      return response;
    },
    async update(request: pb.UpdateRequest) {
      refuseTimeout(request);
      const [urn, news] = [request.getUrn(), mapOf(request.getNews())];
      const old = savedOf(request, request.getOlds());
      const updated = withContext(
        urn,
        (context) => handlerOf(urn).update(old, news, context, request.getIgnorechangesList()),
        request.getPreview(),
      );
      const response = new pb.UpdateResponse();
      response.setProperties(struct(await updated.catch(reportPartial(news))));
      return response;
    },
    async delete(request: pb.DeleteRequest) {
      const urn = request.getUrn();
      await withContext(urn, (context) =>
        handlerOf(urn).delete?.(savedOf(request, request.getProperties()), context),
      );
      return new emptyPb.Empty();
    },

    async invoke(request: pb.InvokeRequest) {
      const asked = known(plugin, request.getTok(), plugin.functions ?? [], ({ token }) => token);
      const response = new pb.InvokeResponse();
      response.setReturn(struct(await asked.invoke(mapOf(request.getArgs()))));
      return response;
    },
  };
  return Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, unary(call)]));
}

function known<T>(
  { name }: PluginDefinition,
  wanted: string,
  all: readonly T[],
  nameOf: (one: T) => string,
): T {
  const found = all.find((one) => nameOf(one) === wanted);
  if (found) return found;
  throw new Error(`the lab's ${name} plugin has no ${wanted}; it has ${all.map(nameOf).join(", ")}`);
}

function refuseTimeout(request: pb.CreateRequest | pb.UpdateRequest): void {
  if (request.getTimeout() > 0) throw new Error("the lab does not support customTimeouts");
}

/** A `catch` handler that attaches a partly created resource to the error, which is how the engine learns about it. */
function reportPartial(news: PropertyMap): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof PartialError)) throw error;
    const left = new pb.ErrorResourceInitFailed();
    left.setId(error.partial.id);
    left.setInputs(struct(news));
    left.setProperties(struct(error.partial.outputs));
    left.setReasonsList([error.message]);
    const any = new anyPb.Any();
    any.pack(left.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
    const status = new statusPb.Status();
    status.setCode(grpc.status.UNKNOWN);
    status.setMessage(error.message);
    status.addDetails(any);
    const metadata = new grpc.Metadata();
    metadata.add("grpc-status-details-bin", Buffer.from(status.serializeBinary()));
    throw Object.assign(new Error(error.message), { metadata });
  };
}

function unary(call: Call): grpc.UntypedHandleCall {
  const handle: grpc.handleUnaryCall<never, unknown> = ({ request }, callback) => {
    call(request).then(
      (response) => callback(null, response),
      ({ message, metadata }: Partial<grpc.ServiceError>) =>
        callback({
          code: grpc.status.UNKNOWN,
          details: message ?? "",
          ...(metadata ? { metadata } : {}),
        }),
    );
  };
  return handle as grpc.UntypedHandleCall;
}

function savedOf(
  request: { getId(): string; getOldInputs(): structPb.Struct | undefined },
  outputs?: structPb.Struct,
): Saved {
  return { id: request.getId(), inputs: mapOf(request.getOldInputs()), outputs: mapOf(outputs) };
}

function mapOf(from: structPb.Struct | undefined): PropertyMap {
  return decodeMap(from?.toJavaScript());
}

function struct(map: PropertyMap): structPb.Struct {
  return structPb.Struct.fromJavaScript(encode(map) as { [key: string]: JavaScriptValue });
}
