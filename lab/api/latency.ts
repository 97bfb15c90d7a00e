import type { Conditions } from "./conditions/conditions.ts";

/**
 * How many seconds Google's operations usually take, by collection and operation. `other` covers the rest. The figures
 * come from published Terraform logs, such as `google_compute_router_nat.nat: Creation complete after 12s`, minus the
 * provider's 10 s polling delay where that is visible. Creating a NAT is a PATCH of its router.
 */
const SECONDS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  networks: { insert: 12, delete: 12, other: 8 },
  subnetworks: { insert: 12, delete: 12, other: 8 },
  routers: { patch: 12, other: 4 },
  firewalls: { other: 8 },
  addresses: { insert: 3, delete: 3, other: 2 },
  disks: { insert: 3, delete: 3, other: 2 },
  instances: { insert: 12, delete: 20, start: 12, stop: 20, suspend: 20, resume: 12, other: 3 },
};

/** From the end of an instance's insert or start until its sshd answers. */
const BOOT_SECONDS = 15;

const UP = ["PROVISIONING", "STAGING", "RUNNING"];
/**
 * The statuses that a resource goes through during an operation. The last one is its status afterwards.
 * https://cloud.google.com/compute/docs/instances/instance-lifecycle
 */
const STATES: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  instances: {
    insert: UP,
    start: UP,
    resume: UP,
    stop: ["STOPPING", "TERMINATED"],
    suspend: ["SUSPENDING", "SUSPENDED"],
    delete: ["STOPPING", ""],
  },
  disks: { insert: ["CREATING", "READY"], delete: ["DELETING", ""] },
  addresses: { insert: ["RESERVING", "RESERVED"] },
};

/** How long an operation takes, in milliseconds. */
export function durationMs({ latency }: Conditions, collection: string, operation: string): number {
  const seconds = latency === "none" ? undefined : SECONDS[collection];
  return (seconds?.[operation] ?? seconds?.other ?? 0) * 1000;
}

/** From the request for an instance until its host is started, in milliseconds. */
export function bootMs(conditions: Conditions): number {
  const start = durationMs(conditions, "instances", "start");
  return start === 0 ? 0 : start + BOOT_SECONDS * 1000;
}

/** A resource's statuses during an operation, and its status afterwards. */
export function statesOf(collection: string, operation: string) {
  const states = STATES[collection]?.[operation] ?? [];
  return { during: states.slice(0, -1), after: states.at(-1) };
}
