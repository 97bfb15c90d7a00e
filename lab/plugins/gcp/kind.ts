import type { Api } from "./api.ts";
import type { Changes } from "./diff.ts";
import type { Fields, JsonObject, Props } from "./fields.ts";

/** The API clients that every operation gets. */
export interface Apis {
  readonly compute: Api;
  readonly iam: Api;
  readonly osLogin: Api;
}

/** An in-place update. */
export interface Change {
  readonly id: string;
  /** All outputs, as they were last seen. */
  readonly state: Props;
  readonly wanted: Props;
  readonly changes: Changes;
  /** True if the property, or anything nested in it, changes. */
  touches(property: string): boolean;
}

/** How a resource is created, read, updated and deleted. */
export interface Operations {
  /** Calls `made` once the resource exists. A failure before that leaves nothing in the state. */
  create(apis: Apis, id: string, wanted: Props, made: () => void): Promise<void>;
  /** Returns the live properties, or undefined if the resource no longer exists. */
  read(apis: Apis, id: string, known: Props): Promise<Props | undefined>;
  update(apis: Apis, change: Change): Promise<void>;
  /** Does nothing if the resource no longer exists. */
  delete(apis: Apis, id: string, state: Props): Promise<void>;
}

/** One request of an in-place update. It is sent if one of its properties changes. */
export interface Step {
  readonly properties: readonly string[];
  readonly method?: "POST" | "PATCH";
  /** After the resource's path, such as `/resize`. */
  readonly verb?: string;
  /** The values to send for properties that are not set. */
  readonly absent?: JsonObject;
  /** The plugin reads the resource first, and sends its current fingerprint with the request. */
  readonly sendsFingerprint?: true;
}

/** A kind of resource, with the properties that this program uses. */
export interface Kind {
  /** Its name in messages, such as `Disk`. */
  readonly label: string;
  /** The template for its ID, such as `projects/{project}/zones/{zone}/disks/{name}`. */
  readonly id: string;
  /** Builds the ID instead, where it does not consist of plain names. */
  readonly idOf?: (wanted: Props) => string;
  readonly fields: Fields;
  /** Outputs that only the server sets, by their path in the API's response. */
  readonly outputs?: Readonly<Record<string, string>>;
  /** Extra fields that the create request always has. */
  readonly always?: JsonObject;
  /** The property paths whose change forces a replacement. All others change in place. */
  readonly replaces: RegExp;
  /** A custom rule that forces a replacement for a change that would otherwise happen in place. */
  readonly forcesReplacement?: (live: Props, wanted: Props, changes: Changes) => boolean;
  /** Live values whose difference from the inputs the official plugin suppresses. An update sends them again. */
  readonly kept?: (live: Props, inputs: Props) => Props;
  /** Outputs that follow from the inputs, so that a preview knows them. */
  readonly derived?: (wanted: Props) => Props;
  readonly labels?: "at once" | "afterwards";
  readonly steps?: readonly Step[];
  readonly beforeDelete?: (compute: Api, id: string) => Promise<unknown>;
  /** Overrides for the standard compute operations. */
  readonly operations?: Partial<Operations>;
  /** The official plugin treats a failed update of this kind as applied, until the next refresh. */
  readonly forgetsFailure?: true;
}
