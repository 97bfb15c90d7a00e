import type { DataDisk } from "./dataDisks";
import type { LastRun } from "./lastRun";

/** What Google Cloud has of a controller. */
export interface SeenController {
  readonly vm?: SeenVm | undefined;
  readonly disk?: DataDisk | undefined;
}

/** A controller's VM. */
export interface SeenVm {
  readonly isOff: boolean;
  /** Then it has to be resumed, which the provider does not do. */
  readonly isSuspended: boolean;
  readonly machineType: string | undefined;
  readonly accounts?: readonly { readonly email: string; readonly scopes: readonly string[] }[];
  /** Secure Boot, vTPM and integrity monitoring, by the provider's names. */
  readonly shielded?: Readonly<Record<string, boolean>>;
  /** Its label with the fingerprint of what it was made of. */
  readonly fingerprint: string | undefined;
  /** Its label names another stack. */
  readonly isOfAnotherStack?: boolean;
  readonly network: string | undefined;
  readonly subnet: string | undefined;
  readonly externalIp: string | undefined;
}

/** What there is as the run begins. */
export interface Seen {
  /** `undefined` until an `up` has succeeded. */
  readonly last: LastRun | undefined;
  /** By controller's name. */
  readonly controllers: Readonly<Record<string, SeenController>>;
  /** A line for each thing that VMs would be made of and that Google Cloud does not have. */
  readonly unavailable: readonly string[];
  /** There is a network of the declared name that this stack has not made. Looked at until an `up` has succeeded. */
  readonly isNetworkTaken: boolean;
  /** Settings whose value another resource has yet to make: a preview cannot know it. */
  readonly unknown?: readonly string[];
  /** The region that the provider's own configuration names. */
  readonly providerRegion: string | undefined;
}
