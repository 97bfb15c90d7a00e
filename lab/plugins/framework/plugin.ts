import type { PropertyMap } from "./values.ts";

/** A resource as it is stored in the state. */
export interface Saved {
  readonly id: string;
  /** The inputs as `check` returned them. */
  readonly inputs: PropertyMap;
  readonly outputs: PropertyMap;
}

export type DiffKind = "ADD" | "ADD_REPLACE" | "DELETE" | "DELETE_REPLACE" | "UPDATE" | "UPDATE_REPLACE";

export interface Difference {
  /** The properties that differ. Empty if there is nothing to do. */
  readonly diffs: readonly string[];
  /** The properties that force a replacement. */
  readonly replaces: readonly string[];
  readonly deleteBeforeReplace: boolean;
  /** The kind of change for each property path. */
  readonly detailed: Readonly<Record<string, DiffKind>>;
}

export const NO_DIFFERENCE: Difference = {
  diffs: [],
  replaces: [],
  deleteBeforeReplace: false,
  detailed: {},
};

/** What an operation gets besides its properties. */
export interface Context {
  readonly urn: string;
  readonly preview: boolean;
  /** Aborted when the engine cancels. */
  readonly signal: AbortSignal;
  /** Logs a line next to the resource in Pulumi's output. */
  log(message: string): void;
}

/** The inputs with their defaults. Each failure is a reason to reject them. */
export interface Checked {
  readonly inputs: PropertyMap;
  readonly failures: readonly string[];
}

/** One type of resource. */
export interface ResourceHandler {
  /** Such as `tls:index/privateKey:PrivateKey`. */
  readonly type: string;
  /** Validates the inputs and fills in defaults. */
  check(news: PropertyMap, context: Context): Checked | Promise<Checked>;
  /** @param ignored the resource's `ignoreChanges`. The engine has applied them only to the inputs. */
  diff(old: Saved, news: PropertyMap, ignored?: readonly string[]): Difference | Promise<Difference>;
  create(news: PropertyMap, context: Context): Promise<Omit<Saved, "inputs">>;
  /** Reads the live resource, or returns undefined if it is gone. Without this, a refresh returns the saved state. */
  read?(old: Saved): Promise<Saved | undefined>;
  /** The new outputs. */
  update(old: Saved, news: PropertyMap, context: Context, ignored?: readonly string[]): Promise<PropertyMap>;
  /** Without this, deleting does nothing. */
  delete?(old: Saved, context: Context): Promise<void>;
}

/** A provider function: a lookup that changes nothing. */
export interface FunctionHandler {
  /** Such as `gcp:compute/getImage:getImage`. */
  readonly token: string;
  invoke(args: PropertyMap): Promise<PropertyMap>;
}

/** A create or update that failed and left something behind: the engine saves it, marked as not ready. */
export class PartialError extends Error {
  readonly partial: Omit<Saved, "inputs">;

  constructor(message: string, partial: Omit<Saved, "inputs">) {
    super(message);
    this.partial = partial;
  }
}

/** A provider plugin. */
export interface PluginDefinition {
  readonly name: string;
  /** The version of the official plugin that this one stands in for, without a leading `v`. */
  readonly version: string;
  /**
   * False for a plugin that wraps a Terraform provider, as gcp and tls do. The engine then sends it plain values, and
   * marks an output as secret only if the input of the same name is secret or, in a refresh, the old output was.
   */
  readonly acceptsSecrets: boolean;
  configure?(config: PropertyMap): void | Promise<void>;
  readonly resources: readonly ResourceHandler[];
  readonly functions?: readonly FunctionHandler[];
}
