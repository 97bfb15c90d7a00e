import { createHash } from "node:crypto";
import { ApiError } from "./errors.ts";
import type { Action } from "./kind.ts";

/** Returns an opaque base64 string that changes whenever the value does. */
export function fingerprint(value: unknown): string {
  const hash = createHash("sha256").update(JSON.stringify(value ?? null));
  return hash.digest().subarray(0, 8).toString("base64");
}

const STALE = {
  labels: "Labels fingerprint either invalid or resource labels have changed",
  metadata: "Supplied fingerprint does not match current metadata fingerprint.",
  resource: "Invalid fingerprint.",
  tags: "Supplied fingerprint does not match current tags fingerprint.",
};

/** @throws 412 if the fingerprint is stale, which means that the resource changed after the caller read it. */
export function checkFingerprint(given: unknown, current: unknown, of: keyof typeof STALE): void {
  if (given !== current) throw new ApiError(412, "conditionNotMet", STALE[of]);
}

/** Disks, addresses and VMs all use this action. */
export const setLabels: Action = ({ resource, body }) => {
  checkFingerprint(body.labelFingerprint, resource.labelFingerprint, "labels");
  return { ...resource, labels: body.labels, labelFingerprint: fingerprint(body.labels) };
};
