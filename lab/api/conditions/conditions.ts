import type { FastifyInstance } from "fastify";
import type { Resource, Store } from "../store.ts";

/** A zone that is out of capacity, for one machine series or for all. */
export interface Stockout {
  readonly zone: string;
  /** Such as `e2`. */
  readonly family?: string;
}

/** The simulated state of the cloud. `lab` commands set it, and it is stored with the resources. */
export interface Conditions {
  /** How long operations take. */
  readonly latency: "none" | "gce";
  readonly stockouts: readonly Stockout[];
  /** The enforced organisation policies, such as `compute.requireOsLogin`. */
  readonly constraints: readonly string[];
  /** How tunnels through the lab's `gcloud` behave. */
  readonly iap: IapConditions;
  /** How the API reports the VMs' consoles. */
  readonly console: ConsoleConditions;
}

interface ConsoleConditions {
  /** Output appears only this long after a request could first have seen it. */
  readonly lateMs?: number;
  /** Simulates an image whose console is not the first serial port. */
  readonly isEmpty?: boolean;
  /** Simulates a caller without the permission. */
  readonly isRefused?: boolean;
  /** Text that follows each VM's output, such as a line that an outsider has made a daemon log. */
  readonly followedBy?: string;
}

interface IapConditions {
  readonly startMs: number;
  /** Simulates a caller without the IAP role. */
  readonly isRefused?: boolean;
}

/** The URL of the conditions on the lab's API; Google has no such thing. */
export const CONDITIONS_URL = "/lab/v1/conditions";

const PATH = "lab/conditions";
const DEFAULTS: Conditions = {
  latency: "none",
  stockouts: [],
  constraints: [],
  iap: { startMs: 1_200 },
  console: {},
};

export function conditionsOf(store: Store): Conditions {
  return { ...DEFAULTS, ...store.get(PATH) };
}

/** GET returns the conditions, and PATCH replaces the ones in its body. */
export function registerConditions(app: FastifyInstance, store: Store): void {
  app.get(CONDITIONS_URL, async () => conditionsOf(store));
  app.patch<{ Body: Resource }>(CONDITIONS_URL, async ({ body }) => {
    const changed = { ...conditionsOf(store), ...body };
    store.put(PATH, changed);
    return changed;
  });
}
