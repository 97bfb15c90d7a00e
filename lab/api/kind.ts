import type { HostBackend } from "../hosts/backend.ts";
import type { ApiEvent } from "../watch/record.ts";
import type { OperationError } from "./operations.ts";
import type { Resource, Store } from "./store.ts";

/** The dependencies of every request handler. */
export interface Context {
  readonly store: Store;
  readonly backend: HostBackend;
  /** Called when a VM begins to stop, or a VM or disk begins to be deleted. */
  readonly recordStop: (event: ApiEvent) => void;
  /** The current time in milliseconds. Tests supply their own clock. */
  readonly now?: () => number;
}

/** The resource that a request addresses. */
export interface Target {
  readonly project: string;
  /** `global`, `regions/R` or `zones/Z`. */
  readonly scope: string;
  /** `projects/P/SCOPE/COLLECTION/NAME`. */
  readonly path: string;
}

/** An action on an existing resource, such as `setLabels`. It returns the changed resource. */
export type Action = (request: ActionRequest, context: Context) => Promise<Resource> | Resource;
export interface ActionRequest extends Target {
  readonly resource: Resource;
  readonly body: Resource;
  readonly query: Readonly<Record<string, string>>;
}

/** What is specific to one kind of resource. The shared behaviour is in compute.ts. */
export interface Kind {
  readonly scope: "global" | "regions" | "zones";
  /** The allowed and the required fields of a request body, separated by spaces. */
  readonly fields: string;
  readonly required: string;
  /** The fields that PATCH may change. If this is unset, PATCH is not supported. */
  readonly patchable?: string;
  /** Throws if this PATCH must not be applied to the resource as it is now. */
  checkPatch?(body: Resource, before: Resource): void;
  /** Resources that exist from the start, such as public images. */
  readonly builtIn?: (project: string) => Resource[];
  /**
   * Validates a new or patched resource and fills in defaults. If it throws, the caller gets the error and nothing
   * changes.
   */
  complete(body: Resource, at: Target, context: Context): Resource;
  /** Returns an error if the insert is accepted but its operation must fail. */
  insertError?(resource: Resource, at: Target, context: Context): OperationError | undefined;
  /** Creates the backing disk or host. If that fails, nothing is left behind. */
  provision?(resource: Resource, at: Target, context: Context): Promise<void>;
  /** Throws if the resource must not be deleted. */
  checkDelete?(resource: Resource, at: Target, context: Context): void;
  /** Removes the backing disk or host. */
  deprovision?(resource: Resource, at: Target, context: Context): Promise<void>;
  /** Called after a resource of this kind was created, changed or deleted. */
  changed?(context: Context): Promise<void>;
  readonly actions?: Readonly<Record<string, Action>>;
}
