import { remoteCommand } from "../../../plugins/command/remoteCommand.ts";
import {
  type Context,
  type Difference as Differences,
  encode,
  PartialError,
  type PluginDefinition,
  type PropertyMap,
  type ResourceHandler,
  type Saved,
} from "../../../plugins/framework/index.ts";
import { decodeMap } from "../../../plugins/framework/values.ts";
import { gcpPlugin } from "../../../plugins/gcp/plugin.ts";
import { tlsPlugin } from "../../../plugins/tls/plugin.ts";
import { secretLike, type WireMap, withoutSecrets } from "./wire.ts";

const STAND_INS = {
  command: (): PluginDefinition => ({
    name: "command",
    version: "1.2.1",
    acceptsSecrets: true,
    resources: [remoteCommand],
  }),
  tls: tlsPlugin,
  gcp: gcpPlugin,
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
  readonly partial: Omit<Resource, "inputs"> | undefined;
  constructor(message: string, partial?: Omit<Resource, "inputs">) {
    super(message);
    this.partial = partial;
  }
}

/** Calls a plugin as the engine does, with values in wire format. */
export class Provider {
  private readonly plugin: PluginDefinition;
  /** What it has logged so far. */
  readonly log: string[] = [];
  private readonly cancelled = new AbortController();

  /** @param plugin must be configured already */
  constructor(plugin: PluginDefinition) {
    this.plugin = plugin;
  }

  /** Starts one of the stand-ins. */
  static start(name: keyof typeof STAND_INS, config: WireMap = {}): Provider {
    const plugin = STAND_INS[name]();
    plugin.configure?.(decodeMap(config));
    return new Provider(plugin);
  }

  async check(type: string, news: WireMap) {
    const { inputs, failures } = await this.handler(type).check(this.sent(news), this.context(type));
    return { inputs: this.received(inputs, news), failures };
  }

  async diff(type: string, old: Resource, news: WireMap, ignoreChanges: string[] = []): Promise<Difference> {
    const difference = await this.handler(type).diff(this.saved(old), this.sent(news), ignoreChanges);
    return { ...difference, changes: difference.diffs.length === 0 ? "NONE" : "SOME" };
  }

  /** Creates a resource from checked inputs. */
  async create(type: string, inputs: WireMap, preview = false): Promise<Resource> {
    const making = this.handler(type).create(this.sent(inputs), this.context(type, preview));
    const { id, outputs } = await making.catch(this.fail(inputs));
    return { id, inputs, outputs: this.received(outputs, inputs) };
  }

  /** Checks and creates, as an `up` does; refused inputs are an error. */
  async make(type: string, news: WireMap): Promise<Resource> {
    const { inputs, failures } = await this.check(type, news);
    if (failures.length > 0) throw new Error(`check failed: ${failures.join("; ")}`);
    return this.create(type, inputs);
  }

  /** Reads a resource again, as a refresh does; undefined when it is gone. */
  async read(type: string, old: Resource): Promise<Resource | undefined> {
    const live = await this.handler(type).read?.(this.saved(old));
    if (!live) return undefined;
    const [inputs, outputs] = [
      this.received(live.inputs, old.inputs),
      this.received(live.outputs, old.outputs),
    ];
    return { id: live.id, inputs, outputs };
  }

  async update(
    type: string,
    old: Resource,
    inputs: WireMap,
    preview = false,
    ignoreChanges: string[] = [],
  ): Promise<Resource> {
    const updating = this.handler(type).update(
      this.saved(old),
      this.sent(inputs),
      this.context(type, preview),
      ignoreChanges,
    );
    return { id: old.id, inputs, outputs: this.received(await updating.catch(this.fail(inputs)), inputs) };
  }

  async delete(type: string, old: Resource): Promise<void> {
    await this.handler(type).delete?.(this.saved(old), this.context(type));
  }

  async invoke(token: string, args: WireMap): Promise<WireMap> {
    const asked = this.plugin.functions?.find((one) => one.token === token);
    if (!asked) throw new Error(`no function ${token}`);
    return this.received(await asked.invoke(this.sent(args)), {});
  }

  /** Cancels the running operations. */
  cancel(): void {
    this.cancelled.abort();
  }

  private handler(type: string): ResourceHandler {
    const found = this.plugin.resources.find((one) => one.type === type);
    if (!found) throw new Error(`no resource ${type}`);
    return found;
  }

  private context(type: string, preview = false): Context {
    const urn = `urn:pulumi:dev::proj::${type}::r`;
    return { urn, preview, signal: this.cancelled.signal, log: (line) => void this.log.push(line) };
  }

  private sent(map: WireMap): PropertyMap {
    return decodeMap(this.plugin.acceptsSecrets ? map : withoutSecrets(map));
  }

  /** @param like the engine's only source for what is secret, if the plugin accepts no secrets */
  private received(map: PropertyMap, like: WireMap): WireMap {
    const wire = encode(map) as WireMap;
    return this.plugin.acceptsSecrets ? wire : secretLike(wire, like);
  }

  private saved({ id, inputs, outputs }: Resource): Saved {
    return { id, inputs: this.sent(inputs), outputs: this.sent(outputs) };
  }

  private fail(inputs: WireMap): (error: Error) => never {
    return (error) => {
      const left = error instanceof PartialError ? error.partial : undefined;
      throw new OperationFailed(
        error.message,
        left && { id: left.id, outputs: this.received(left.outputs, inputs) },
      );
    };
  }
}
