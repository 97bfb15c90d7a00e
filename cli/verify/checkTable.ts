// The checks of `verify`. A finding can only name a check from here, so every check has its row in the table.

import { SAME_DATA } from "../health/consistency.ts";
import { PATHS } from "../health/paths.ts";

export type Need = "VM" | "etcd" | "quorum";

export interface CheckRules {
  /**
   * Who has to answer for a cell to say `ok`:
   *
   * - `node`: the controller, whose remote/requests/check.py has a check of this name.
   * - `tool`: the controller too, but the tool compares its answers.
   * - `members`: the member, and at least one other to compare it with.
   * - `cloud`: Google Cloud.
   */
  readonly by: "node" | "tool" | "members" | "cloud";
  /**
   * What the check needs of a controller besides that answer. Without it, the check has not run there, and the finding
   * that says what is missing stands alone.
   *
   * - `VM`: the VM exists.
   * - `etcd`: etcd is running, and answers.
   * - `quorum`: it also belongs to a quorum.
   */
  readonly needs?: Need;
  /** If only a part of the check has that need: the one difference that means nothing without it. */
  readonly neededFor?: "certificate-not-served" | "check-failed";
  /** The row is left out unless the cluster has backups or alerts, or unless the check has found something. */
  readonly onlyWith?: "backups" | "alerts" | "findings";
}

/** In the order of the rows. The names are part of the JSON output, so they never change. */
export const CHECKS = {
  "reached by SSH": { by: "tool" },
  // This comes before `VM`, which fails if a missing routing rule keeps root from the metadata server.
  hardening: { by: "node" },
  VM: { by: "node" },
  files: { by: "node" },
  unit: { by: "node" },
  release: { by: "node" },
  process: { by: "node", needs: "etcd" },
  certificates: { by: "node", needs: "etcd", neededFor: "certificate-not-served" },
  "data disk": { by: "node" },
  database: { by: "tool", needs: "etcd" },
  version: { by: "node", needs: "etcd" },
  health: { by: "node", needs: "quorum", neededFor: "check-failed" },
  // A start that fails is not counted as a crash.
  crashes: { by: "tool", needs: "etcd" },
  "boot disk": { by: "tool" },
  backups: { by: "tool", onlyWith: "backups" },
  reports: { by: "tool", onlyWith: "alerts" },
  reboot: { by: "tool" },
  // Some versions of etcd list the members without a quorum, and a list that differs may be why it is missing.
  "member list": { by: "tool", needs: "quorum", neededFor: "check-failed" },
  "one cluster": { by: "tool", needs: "etcd" },
  [PATHS]: { by: "members" },
  [SAME_DATA]: { by: "members" },
  "brought up": { by: "tool" },
  expiry: { by: "tool" },
  firewall: { by: "cloud" },
  network: { by: "cloud" },
  addresses: { by: "cloud" },
  disks: { by: "cloud" },
  "VM properties": { by: "cloud" },
  metadata: { by: "cloud", needs: "VM" },
  "alert policies": { by: "cloud", onlyWith: "alerts" },
  "API servers": { by: "tool", onlyWith: "findings" },
} as const satisfies Record<string, CheckRules>;

export type Check = keyof typeof CHECKS;

/** The checks whose rules match, in the order of the rows. */
export function checksWhere(matches: (rules: CheckRules, check: Check) => boolean): Check[] {
  return (Object.keys(CHECKS) as Check[]).filter((check) => matches(CHECKS[check], check));
}
