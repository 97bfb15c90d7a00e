import type { HostBackend } from "../hosts/backend";
import type { ApiEvent } from "../watch/record";
import type { OperationError } from "./operations";
import type { Resource, Store } from "./store";

/** What requests work with. */
export interface Context {
  readonly store: Store;
  readonly backend: HostBackend;
  /** Told when a stop or deletion of a VM or disk begins. */
  readonly recordStop: (event: ApiEvent) => void;
  /** The time, in milliseconds, where a test does not wait for it. */
  readonly now?: () => number;
}

/** What a request is about. */
export interface Target {
  readonly project: string;
  /** `global`, `regions/R` or `zones/Z`. */
  readonly scope: string;
  /** `projects/P/SCOPE/COLLECTION/NAME`. */
  readonly path: string;
}

/** An action on what is there, such as `setLabels`; it returns the changed resource. */
export type Action = (request: ActionRequest, context: Context) => Promise<Resource> | Resource;
export interface ActionRequest extends Target {
  readonly resource: Resource;
  readonly body: Resource;
  readonly query: Readonly<Record<string, string>>;
}

/** One kind of resource: what is particular to it; the rest is in compute.ts. */
export interface Kind {
  readonly scope: "global" | "regions" | "zones";
  /** What a body may say, and what it must. Names with spaces between them. */
  readonly fields: string;
  readonly required: string;
  /** What PATCH changes. Without it there is no PATCH. */
  readonly patched?: string;
  /** Those that are there without having been made. */
  readonly given?: (project: string) => Resource[];
  /** Completes and checks a new or a patched one. What it throws is answered, and nothing has changed. */
  complete(body: Resource, at: Target, context: Context): Resource;
  /** Why its insert, which was accepted, fails. */
  failing?(resource: Resource, at: Target, context: Context): OperationError | undefined;
  /** Makes what is behind it; when that fails it leaves nothing. */
  created?(resource: Resource, at: Target, context: Context): Promise<void>;
  /** Throws when it must stay. */
  deleting?(resource: Resource, at: Target, context: Context): void;
  /** Takes away what is behind it. */
  releasing?(resource: Resource, at: Target, context: Context): Promise<void>;
  /** After one was made, changed or deleted. */
  changed?(context: Context): Promise<void>;
  readonly actions?: Readonly<Record<string, Action>>;
}
