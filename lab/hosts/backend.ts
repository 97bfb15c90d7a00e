/** The Debian releases that a host can run. */
export type HostRelease = "bookworm" | "trixie";

/** A disk as the hosts know it. */
export interface DiskSpec {
  /** Unique and safe as a file name. */
  readonly id: string;
  readonly sizeGb: number;
  /** The ID of the disk whose contents a new disk starts with. */
  readonly copyOf?: string | undefined;
}

/** A data disk in a host. */
export interface AttachedDisk {
  readonly id: string;
  /** It appears as /dev/disk/by-id/google-NAME. */
  readonly deviceName: string;
}

/** What a host is started from. */
export interface HostSpec {
  readonly name: string;
  readonly ip: string;
  readonly bootDiskId: string;
  /** The Debian release that it runs. */
  readonly release: HostRelease;
  /** The path of its VPC network. Firewall rules of other networks do not apply to it. */
  readonly network: string;
  /** Its external address. As on GCE, this is NAT, and the host itself does not see the address. */
  readonly externalIp?: string;
  readonly attachedDisks: readonly AttachedDisk[];
  /** Network tags, which firewall rules name. */
  readonly tags: readonly string[];
}

/** A VPC firewall rule that allows ingress. */
export interface FirewallRule {
  readonly name: string;
  /** Path of the VPC network that it is for. */
  readonly network: string;
  readonly sourceRanges: readonly string[];
  readonly sourceTags: readonly string[];
  /** An empty list means every host. */
  readonly targetTags: readonly string[];
  /** No ports means all of them; the protocol `all` means every protocol. */
  readonly protocols: readonly { readonly protocol: string; readonly ports: readonly string[] }[];
}

/** Implements the API's disks and VMs. Every call has a time limit. */
export interface HostBackend {
  createDisk(disk: DiskSpec): Promise<void>;
  resizeDisk(disk: DiskSpec): Promise<void>;
  deleteDisk(id: string): Promise<void>;
  /** Returns once PID 1 runs, or immediately when Google's boot time is simulated. SSH becomes available later. */
  start(host: HostSpec): Promise<void>;
  /** Shuts the host down cleanly, and kills it if that takes too long. */
  stop(name: string): Promise<void>;
  /** A hard reset: kills the host and starts it again. */
  reset(name: string): Promise<void>;
  /** What the host has written to its console since it was last started. */
  consoleOutput(name: string): string;
  /** Stops and removes a host, but keeps its disks. */
  destroy(name: string): Promise<void>;
  /** Applies the whole rule set to every given host, along with their external addresses. */
  applyFirewall(rules: readonly FirewallRule[], hosts: readonly HostSpec[]): Promise<void>;
}
