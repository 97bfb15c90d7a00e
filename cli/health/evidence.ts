import type { DataHash } from "../../client/requests.ts";
import type { Replacements } from "../../core/etcd/renewalDeadline.ts";
import type { Settings } from "../../core/settings/index.ts";
import type { Route, Target } from "../../core/toolCommand.ts";
import type { StoredBackup } from "../backups/storage.ts";
import type { Machines } from "../members/machines.ts";
import type { JoinRecords } from "../members/membership.ts";
import type { Surveyed } from "../members/survey.ts";
import type { RestoreProgress } from "../restore/stage.ts";

/** The cluster's backup bucket. */
export interface Bucket {
  readonly name: string;
  readonly intervalMinutes: number;
  /** The service account that each controller writes to it as, by controller name, if the stack's state has one. */
  readonly writers: Readonly<Record<string, string | undefined>>;
  /** Its backups, oldest first. `missing` means that the bucket does not exist. */
  readonly contents: readonly StoredBackup[] | "missing" | "not checked";
}

/** Everything that the cluster's health is judged by. */
export interface Evidence {
  /** The controllers' time if they all contradict this machine's clock. */
  readonly now: Date;
  /** How far this machine's clock is ahead of `now`. Negative if it is behind. */
  readonly clockAheadMs: number;
  /** The stack that the suggested commands work on, and the route that was chosen to its controllers. */
  readonly target: Target & Route;
  /** The controllers' Google Cloud project, unless the state has no VM. */
  readonly project: string | undefined;
  /** How this command connects to the controllers. */
  readonly reach: Settings["sshReach"];
  /** Set by `verify`, which must not advise running itself. */
  readonly isCloudCompared?: true;
  readonly members: readonly Surveyed[];
  readonly joins: JoinRecords;
  /** Google Cloud is only asked about controllers that did not answer, or have not mounted their data disk. */
  readonly machines: Machines;
  /** By controller name. Only `verify` asks for them. */
  readonly hashes?: Readonly<Record<string, DataHash>> | "too large";
  /** Undefined if backups are not set up. */
  readonly bucket: Bucket | undefined;
  /** Whether the members are deployed to report to Cloud Monitoring. */
  readonly hasAlerts?: boolean;
  /** When each certificate and CA expires, in RFC 3339, according to the stack's outputs. */
  readonly recordedExpiry: Readonly<Record<string, string>>;
  readonly replacements: Replacements;
  /** The deployed `certEarlyRenewalHours`. */
  readonly renewalHours: number;
  /** The phases that the last `pulumi up` did not complete. */
  readonly pendingPhases: readonly string[];
  /** The resources that a run is changing, or was changing when it was killed. A VM has its controller's name. */
  readonly beingChanged: readonly string[];
  readonly restore: RestoreProgress;
  /** What could not be checked, each with the reason. */
  readonly unchecked: Readonly<Record<string, string>>;
}

/** Names one controller's check in {@link Evidence.unchecked}. */
export function checkOf(check: string, controller: string): string {
  return `${check} of ${controller}`;
}
