import "reflect-metadata";
import { remoteCommand } from "../../../plugins/command/remoteCommand";
import {
  type Context,
  type Difference as Differences,
  encode,
  PartialError,
  type PluginDefinition,
  type PropertyMap,
  type ResourceHandler,
  type Saved,
} from "../../../plugins/framework";
import { decodeMap } from "../../../plugins/framework/values";
import { gcpPlugin } from "../../../plugins/gcp/plugin";
import { certRequest, locallySignedCert, selfSignedCert } from "../../../plugins/tls/certificates";
import { handlerOf } from "../../../plugins/tls/kind";
import { privateKey } from "../../../plugins/tls/privateKey";
import type { WireMap } from "./wire";

const PLUGINS = {
  command: (): Partial<PluginDefinition> => ({ resources: [remoteCommand] }),
  tls: (): Partial<PluginDefinition> => ({
    resources: [privateKey, selfSignedCert, certRequest, locallySignedCert].map(handlerOf),
  }),
  gcp: (): Partial<PluginDefinition> => gcpPlugin(),
};

/** The result of a Diff call. */
export interface Difference extends Differences {
  readonly changes: "NONE" | "SOME";
}

/** A resource as the engine keeps it in a stack's state. */
export interface Resource {
  readonly id: string;
  /** The inputs as Check returned them. */
  readonly inputs: WireMap;
  readonly outputs: WireMap;
}

/** A failed operation, with the partial resource that the engine should keep, if any. */
export class OperationFailed extends Error {
  constructor(
    message: string,
    readonly partial?: Omit<Resource, "inputs">,
  ) {
    super(message);
  }
}

/** Calls a stand-in as the engine does, with values in wire format. */
export class Provider {
  /** What it has logged so far. */
  readonly log: string[] = [];
  private readonly cancelled = new AbortController();

  private constructor(private readonly plugin: Partial<PluginDefinition>) {}

  static start(name: keyof typeof PLUGINS, config: WireMap = {}): Provider {
    const plugin = PLUGINS[name]();
    plugin.configure?.(decodeMap(config));
    return new Provider(plugin);
  }

  check(type: string, news: WireMap) {
    const { inputs, failures } = this.handler(type).check(decodeMap(news));
    return { inputs: wire(inputs), failures };
  }

  diff(type: string, old: Resource, news: WireMap, ignoreChanges: string[] = []): Difference {
    const difference = this.handler(type).diff(saved(old), decodeMap(news), ignoreChanges);
    return { ...difference, changes: difference.diffs.length === 0 ? "NONE" : "SOME" };
  }

  /** Creates a resource from checked inputs. */
  async create(type: string, inputs: WireMap, preview = false): Promise<Resource> {
    const making = this.handler(type).create(decodeMap(inputs), this.context(type, preview));
    const { id, outputs } = await making.catch(fail);
    return { id, inputs, outputs: wire(outputs) };
  }

  /** Checks and creates, as an `up` does; refused inputs are an error. */
  async make(type: string, news: WireMap): Promise<Resource> {
    const { inputs, failures } = this.check(type, news);
    if (failures.length > 0) throw new Error(`check failed: ${failures.join("; ")}`);
    return this.create(type, inputs);
  }

  /** Reads a resource again, as a refresh does; undefined when it is gone. */
  async read(type: string, old: Resource): Promise<Resource | undefined> {
    const live = await this.handler(type).read?.(saved(old));
    return live && { id: live.id, inputs: wire(live.inputs), outputs: wire(live.outputs) };
  }

  async update(type: string, old: Resource, inputs: WireMap, preview = false): Promise<Resource> {
    const updating = this.handler(type).update(saved(old), decodeMap(inputs), this.context(type, preview));
    return { id: old.id, inputs, outputs: wire(await updating.catch(fail)) };
  }

  async delete(type: string, old: Resource): Promise<void> {
    await this.handler(type).delete?.(saved(old), this.context(type));
  }

  async invoke(token: string, args: WireMap): Promise<WireMap> {
    const asked = this.plugin.functions?.find((one) => one.token === token);
    if (!asked) throw new Error(`no function ${token}`);
    return wire(await asked.invoke(decodeMap(args)));
  }

  /** Cancels the running operations. */
  cancel(): void {
    this.cancelled.abort();
  }

  private handler(type: string): ResourceHandler {
    const found = this.plugin.resources?.find((one) => one.type === type);
    if (!found) throw new Error(`no resource ${type}`);
    return found;
  }

  private context(type: string, preview = false): Context {
    const urn = `urn:pulumi:dev::proj::${type}::r`;
    return { urn, preview, signal: this.cancelled.signal, log: (line) => void this.log.push(line) };
  }
}

function saved({ id, inputs, outputs }: Resource): Saved {
  return { id, inputs: decodeMap(inputs), outputs: decodeMap(outputs) };
}

function wire(map: PropertyMap): WireMap {
  return encode(map) as WireMap;
}

function fail(error: Error): never {
  const left = error instanceof PartialError ? error.partial : undefined;
  throw new OperationFailed(error.message, left && { id: left.id, outputs: wire(left.outputs) });
}
