// The checks of `verify`. A difference can only name a check and an ID from here, so every check has its row in the table.

import { NODE_DIFFERENCE_IDS } from "../../client/requests";
import { SAME_DATA } from "../health/consistency";
import type { FindingId } from "../health/finding";
import { PATHS } from "../health/paths";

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
  readonly neededFor?: DifferenceId;
  /** The row is left out unless the cluster has backups, or unless the check has found something. */
  readonly onlyWith?: "backups" | "findings";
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
  "API servers": { by: "tool", onlyWith: "findings" },
} as const satisfies Record<string, CheckRules>;

export type Check = keyof typeof CHECKS;

/** The checks whose rules match, in the order of the rows. */
export function checksWhere(matches: (rules: CheckRules, check: Check) => boolean): Check[] {
  return (Object.keys(CHECKS) as Check[]).filter((check) => matches(CHECKS[check], check));
}

/** The kinds of difference, besides the findings that `verify` shares with `status`. docs/operate/findings.md lists them. */
export const DIFFERENCE_IDS = [
  ...NODE_DIFFERENCE_IDS,
  "member-list-differs",
  "cluster-id-differs",
  "leader-differs",
  "expiry-unknown",
  "client-certificate-replaced",
  "cloud-resource-deleted",
  "cloud-property-differs",
  "metadata-differs",
  "image-missing",
  "state-refreshed",
  "state-key-differs",
] as const;

/** Scripts match on these IDs, so they never change. */
export type DifferenceId = FindingId | (typeof DIFFERENCE_IDS)[number];

/** These fail `verify` because something is unknown. They do not show that anything differs. */
export const NO_ANSWER: readonly DifferenceId[] = [
  "member-unreachable",
  "check-failed",
  "alarms-unknown",
  "expiry-unknown",
];
