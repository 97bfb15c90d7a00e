import type { DataDisk } from "./dataDisks.ts";
import type { LastRun } from "./lastRun.ts";
import type { VmHardware } from "./vmHardware.ts";

/** A controller's VM and data disk, as they exist in Google Cloud. */
export interface ObservedController {
  readonly vm?: ObservedVm | undefined;
  readonly disk?: ObservedDisk | undefined;
}

/** A controller's data disk. */
export interface ObservedDisk extends DataDisk {
  readonly generation?: number;
  /** In RFC 3339. It tells the disk from an earlier one with the same name. */
  readonly createdAt?: string;
  /** Someone has created it from a snapshot, an image or another disk. */
  readonly isCopy?: boolean;
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

/** A controller's VM. */
export interface ObservedVm {
  readonly isStopped: boolean;
  /** A suspended VM has to be resumed, which the provider does not do. */
  readonly isSuspended: boolean;
  /** Compute Engine's numeric ID, which changes when the VM is replaced. */
  readonly instanceId: string;
  readonly project: string;
  readonly zone: string;
  readonly hardware: VmHardware;
  /** The image that its boot disk was created from, as `projects/PROJECT/global/images/NAME`. */
  readonly image?: string | undefined;
  /** Compute Engine refuses to delete it. */
  readonly isProtected?: boolean;
  /** The fingerprint of the settings that were last applied to the VM. See `vmFingerprint`. */
  readonly fingerprint: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Its label names another stack. */
  readonly isOfAnotherStack?: boolean;
  readonly network: string | undefined;
  readonly subnet: string | undefined;
  readonly externalIp: string | undefined;
  /** The user that the deploy key logs in as. */
  readonly loginUser: string;
  /** The public host key that its startup script expects. Anyone who can edit the VM can change it, so trust no host that has it. */
  readonly hostKey?: string | undefined;
}

/** The state of the cluster and its project at the start of a run. */
export interface Observed {
  /** `undefined` until an `up` has succeeded. */
  readonly last: LastRun | undefined;
  /** By controller name. */
  readonly controllers: Readonly<Record<string, ObservedController>>;
  /** The last run's controllers that the settings no longer have, by name. */
  readonly leaving?: Readonly<Record<string, ObservedController>>;
  /** The generation of each data disk that exists, including those of controllers that are about to leave. */
  readonly diskGenerations: readonly number[];
  /** One line for each thing that the VMs need, such as a machine type, and that is not available in Google Cloud. */
  readonly lookupProblems: readonly string[];
  /** The line for an image that Google says does not exist. Any other problem with it is among `lookupProblems`. */
  readonly missingImage?: string | undefined;
  /** The line of `lookupProblems` for a `serviceAccountEmail` that Google says does not exist. */
  readonly missingAccount?: string | undefined;
  /**
   * A network with the declared name exists, and this stack did not create it. Only checked until an `up` has
   * succeeded.
   */
  readonly isNetworkTaken: boolean;
  /** The range of the subnet that an earlier run created. Undefined if it could not be looked up. */
  readonly subnetRange?: string | undefined;
  /** Settings whose value is unknown in a preview, because it comes from a resource that does not exist yet. */
  readonly unknown?: readonly string[];
  /** Settings that are outputs which the plan does not wait for. It sees their defaults instead. */
  readonly late?: readonly string[];
  /** Neither the stack nor the program sets `sshReach`, so the settings have its default. */
  readonly isReachUnset?: boolean;
  /** The project in which the provider looks things up. Only read once an `up` has succeeded. */
  readonly project?: string | undefined;
  /** The region that the provider's own configuration names. */
  readonly providerRegion: string | undefined;
  /** The stack's name, for the commands in a refusal. */
  readonly stack?: string;
  /** The program passed a gcp provider to the component, instead of using the stack's default one. */
  readonly hasExplicitProvider?: boolean;
}
