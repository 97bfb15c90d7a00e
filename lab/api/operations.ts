import { conditionsOf } from "./conditions/conditions.ts";
import { ApiError, notFound } from "./errors.ts";
import type { Context, Kind, Target } from "./kind.ts";
import { durationMs, statesOf } from "./latency.ts";
import { selfLink } from "./paths.ts";
import { newResource, type Resource, type Store } from "./store.ts";

/** Why an operation that was accepted has failed. */
export interface OperationError {
  readonly httpStatus: readonly [code: number, message: string];
  readonly code: string;
  readonly message: string;
}

/** A mutation that was accepted. */
interface Change {
  readonly collection: string;
  /** `insert`, `delete`, `patch` or an action's name. */
  readonly type: string;
  readonly at: Target;
  /** Set if the operation will fail. */
  readonly failure?: OperationError | undefined;
}

/** A change whose operation is still running, as it is stored. */
interface Pending extends Change {
  readonly operation: string;
  readonly beganAt: number;
  readonly endsAt: number;
}

const PREFIX = "pending/";
const SETTLE_INTERVAL_MS = 500;

/** The running operations. They are stored on disk, so they finish on time even if the API was killed meanwhile. */
export class Operations {
  private readonly context: Context;
  private readonly kinds: Readonly<Record<string, Kind>>;
  private readonly ending = new Map<string, Promise<void>>();

  constructor(context: Context, kinds: Readonly<Record<string, Kind>>) {
    this.context = context;
    this.kinds = kinds;
  }

  /** Starts the operation for a change. It is DONE at once, or runs for its usual duration if latency is on. */
  async begin(change: Change): Promise<Resource> {
    const { store } = this.context;
    const { collection, type, at } = change;
    const operation = at.path.replace(/[^/]+\/[^/]+$/, `operations/operation-${store.nextId()}`);
    const beganAt = this.now();
    const endsAt = beganAt + durationMs(conditionsOf(store), collection, type);
    const pending: Pending = { ...change, operation, beganAt, endsAt };
    const target = store.get(at.path);
    const now = new Date().toISOString();
    const running = {
      operationType: type,
      targetLink: selfLink(at.path),
      targetId: target?.id,
      status: "RUNNING",
      progress: 0,
      insertTime: now,
      startTime: now,
    };
    store.put(operation, newResource(running, { ...at, path: operation }, store));
    if (endsAt === beganAt) await this.end(pending);
    else {
      store.put(PREFIX + operation, { ...pending });
      const [state] = statesOf(collection, type).during;
      if (target && state) store.put(at.path, { ...target, status: state });
    }
    return store.get(operation) as Resource;
  }

  /** Advances every running operation to the current time. */
  async settle(): Promise<void> {
    for (const { path: id, resource } of this.context.store.list(PREFIX)) {
      const pending = resource as unknown as Pending;
      this.showState(pending);
      if (pending.endsAt > this.now()) continue;
      const ending = this.ending.get(id) ?? this.conclude(id, pending).finally(() => this.ending.delete(id));
      this.ending.set(id, ending);
      await ending;
    }
  }

  /** Advances the operations periodically, even if no requests arrive. Returns a function that stops this. */
  watch(): () => void {
    const timer = setInterval(() => {
      this.settle().catch((error: unknown) => console.error("lab: could not finish an operation:", error));
    }, SETTLE_INTERVAL_MS);
    timer.unref();
    return () => clearInterval(timer);
  }

  private async conclude(id: string, pending: Pending): Promise<void> {
    try {
      await this.end(pending);
    } catch (error) {
      const message = (error as Error).message;
      const failure = {
        httpStatus: [500, "INTERNAL SERVER ERROR"],
        code: "INTERNAL_ERROR",
        message,
      } as const;
      this.close({ ...pending, failure });
    }
    this.context.store.remove(id);
  }

  /** Applies the result of a finished operation. */
  private async end(pending: Pending): Promise<void> {
    const { context } = this;
    const { collection, type, at, failure } = pending;
    const kind = this.kinds[collection];
    const resource = context.store.get(at.path);
    const { during, after } = statesOf(collection, type);
    if (resource && (type === "delete" || (type === "insert" && failure))) {
      if (type === "delete") await kind?.deprovision?.(resource, at, context);
      context.store.remove(at.path);
      await kind?.changed?.(context);
    } else if (resource && during.includes(String(resource.status))) {
      context.store.put(at.path, { ...resource, status: failure ? "TERMINATED" : after });
    }
    this.close(pending);
  }

  private close({ operation, failure }: Pending): void {
    const { store } = this.context;
    const { httpStatus, ...error } = failure ?? {};
    store.put(operation, {
      ...store.get(operation),
      status: "DONE",
      progress: 100,
      endTime: new Date().toISOString(),
      ...(httpStatus
        ? { httpErrorStatusCode: httpStatus[0], httpErrorMessage: httpStatus[1], error: { errors: [error] } }
        : {}),
    });
  }

  /** Updates the resource's status as the operation progresses, unless another operation has changed it. */
  private showState({ collection, type, at, beganAt, endsAt }: Pending): void {
    const { store } = this.context;
    const { during } = statesOf(collection, type);
    const resource = store.get(at.path);
    if (!resource || !during.includes(String(resource.status))) return;
    const part = Math.min((this.now() - beganAt) / (endsAt - beganAt), 0.99);
    const status = during[Math.floor(part * during.length)];
    if (status !== resource.status) store.put(at.path, { ...resource, status });
  }

  private now(): number {
    return this.context.now?.() ?? Date.now();
  }
}

/** @throws 400 while an operation of one of these types is running on the resource. */
export function mustBeReady(store: Store, path: string, types: readonly string[]): void {
  const isBusy = store.list(PREFIX).some(({ resource }) => {
    const { at, type } = resource as unknown as Pending;
    return at.path === path && types.includes(type);
  });
  if (isBusy) throw new ApiError(400, "resourceNotReady", `The resource '${path}' is not ready`);
}

/** @throws 404 if the resource does not exist, and 400 while it is being created or deleted. */
export function mustExist(path: string, { store }: Context): Resource {
  const found = store.get(path);
  if (!found) throw notFound(path);
  mustBeReady(store, path, ["insert", "delete"]);
  return found;
}
