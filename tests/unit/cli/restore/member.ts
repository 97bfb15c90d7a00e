import type { Machine } from "../../../../cli/members/machines.ts";
import { ControllerError, type FailureKind } from "../../../../client/errors.ts";
import type { AnswerTo, MemberStatus, Request, RestoreState } from "../../../../client/requests.ts";
import { withBackup } from "../../../../core/etcd/backup.ts";

export const OWN_DATA = "the data from before";

/** Fails as a controller does. @param message begins with the error's code. */
export function refuse(message: string): never {
  throw new ControllerError("failed", message, message.split(":")[0]);
}

/** One controller. tests/python/test_restore_requests.py shows that the real requests do what they do here. */
export class Member {
  readonly status: Partial<MemberStatus>;
  public isLost: boolean;
  isRunning: boolean;
  /** It does not answer over SSH, and `pulumi up` cannot repair that. */
  isSilent = false;
  /** How a request fails while it does not answer. */
  failureKind: FailureKind = "timeout";
  isVmStopped = false;
  hasFailedUpdate = false;
  /** Its data disk was detached and deleted. */
  isDiskDeleted = false;
  /** Its data disk was recreated from a snapshot. */
  isDiskCopy = false;
  isDisabled = false;
  /** The controllers that did not answer when its marker was written. */
  silentAtStart: string[] | null = null;
  mayHaveNewWrites = false;
  data: string;
  /** The backup of which it has built a copy beside its data. */
  prepared = "";
  marker: RestoreState["inProgress"] = null;
  unstarted = "";
  history: string[] = [];
  /** Why it cannot check a backup. */
  skipped = "";
  readonly refusals: Partial<Record<Request, string>> = {};
  private hasEtcdUnit: boolean;
  private archive = "";
  private claimedBy = "";

  /** @param isLost its VM and data disk are gone until `pulumi up` recreates them. */
  constructor(status: Partial<MemberStatus>, isLost: boolean) {
    this.status = status;
    this.isLost = isLost;
    this.isRunning = !isLost && status.state !== "stopped";
    this.data = isLost ? "" : OWN_DATA;
    this.hasEtcdUnit = !isLost && status.version !== "";
  }

  records(): RestoreState {
    const { marker, unstarted, history, silentAtStart, mayHaveNewWrites } = this;
    const unmarked = { backup: unstarted, source: unstarted, beganMs: null, configKey: null, grant: null };
    const inProgress = marker ?? (unstarted ? unmarked : null);
    const fingerprint = JSON.stringify([inProgress, unstarted, history, this.claimedBy]);
    return {
      inProgress,
      unstarted,
      history,
      fingerprint,
      silentAtStart,
      mayHaveNewWrites,
      isEtcdDisabled: this.isDisabled,
    };
  }

  stateBeforeRestore(): AnswerTo<"restore-state"> {
    const hasData = this.status.data === "unknown" ? null : this.data !== "" && this.status.data !== "absent";
    return { ...this.records(), hasData, hasEtcdUnit: this.hasEtcdUnit };
  }

  /** `pulumi up` recreates the VM, without etcd's unit, and attaches the data disk again. */
  deleteVm(): void {
    Object.assign(this, {
      isLost: true,
      isSilent: false,
      isVmStopped: false,
      isRunning: false,
      isDisabled: false,
      hasEtcdUnit: false,
      claimedBy: "",
    });
  }

  stopVm(): void {
    Object.assign(this, { isVmStopped: true, isRunning: false, claimedBy: "" });
  }

  /** etcd starts with its VM, unless its unit is disabled or the start guard refuses. */
  startVm(): void {
    this.isVmStopped = false;
    this.isRunning = !this.isDisabled && this.data !== "" && !this.unstarted;
  }

  deleteDisk(): void {
    Object.assign(this, { isDiskDeleted: true, isRunning: false, data: "", marker: null, history: [] });
  }

  /** What `pulumi up --refresh` does to the VM and the disk, before any phase runs. */
  recreate(): void {
    // A new disk is only set up together with a new VM.
    if (this.isLost) Object.assign(this, { isLost: false, isDiskDeleted: false });
    if (this.isVmStopped) this.startVm();
  }

  answers(): boolean {
    return !this.isLost && !this.isSilent && !this.isVmStopped;
  }

  /** What Google says. */
  machine(): Machine {
    const vmStatus = this.isLost ? null : this.isVmStopped ? "TERMINATED" : "RUNNING";
    const hasDisk = this.isLost ? this.data !== "" : !this.isDiskDeleted;
    return {
      project: "my-project",
      zone: "us-west1-a",
      vmStatus,
      hasDisk,
      isDiskCopy: this.isDiskCopy,
      hasFailedUpdate: this.hasFailedUpdate,
    };
  }

  /** `systemctl start etcd` leaves the unit disabled. The start guard refuses restored data. */
  startByHand(): void {
    if (this.unstarted) return;
    this.isRunning = true;
    this.mayHaveNewWrites = true;
  }

  claim(run: string, fingerprint: string): void {
    if (fingerprint !== this.records().fingerprint) refuse("RESTORE_IN_PROGRESS: the records have changed");
    this.claimedBy = run;
  }

  requireClaim(run: string): void {
    if (run !== this.claimedBy) refuse("RESTORE_IN_PROGRESS: another run has taken over");
  }

  replaceData(backup: string): void {
    if (!this.unstarted) this.archive = this.data;
    Object.assign(this, { data: backup, unstarted: backup, prepared: "" });
  }

  /** Like the real phase, it records the backup as restored without looking at the data. */
  bootstrap(backup: string): void {
    if (this.unstarted) {
      if (this.unstarted !== backup) refuse("RESTORE_UNFINISHED: it has another backup's data");
      if (this.marker?.backup !== backup) this.marker = null;
      this.claimedBy = "";
    } else if (this.marker && !this.history.includes(this.marker.backup))
      refuse("RESTORE_IN_PROGRESS: nothing was changed");
    Object.assign(this, {
      isRunning: true,
      isDisabled: false,
      hasEtcdUnit: true,
      unstarted: "",
      history: withBackup(this.history, backup),
    });
  }

  abort(): void {
    this.marker = this.records().inProgress;
    if (this.marker && this.history.includes(this.marker.backup)) refuse("RESTORE_UNFINISHED: too late");
    if (this.unstarted) this.data = this.archive;
    const isRunning = this.data !== "" && this.status.data !== "unknown";
    Object.assign(this, { isRunning, isDisabled: false, unstarted: "", prepared: "" });
  }
}
