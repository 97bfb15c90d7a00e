import { isOlderThan, parseVersion } from "./etcd/version.ts";

/** For each Pulumi package, the oldest supported version of each supported major version, in ascending order. */
export const SUPPORTED_PULUMI_PACKAGES = {
  // Older versions, and the stray release 4.5.0, ignore a connection's host key.
  "@pulumi/command": ["1.2.1"],
  // 9.15 added a default that replaces disks and VMs, unless the provider fills it in as it reads an older state.
  "@pulumi/gcp": ["9.32.1", "10.0.0"],
  // Older SDKs silently drop resource options that keep the members from being replaced at the same time.
  "@pulumi/pulumi": ["3.248.0"],
  "@pulumi/tls": ["5.0.1"],
} as const;

export type PulumiPackage = keyof typeof SUPPORTED_PULUMI_PACKAGES;

export interface InstalledPackage {
  readonly name: PulumiPackage;
  readonly version: string;
}

/** The supported versions of a package, in npm's syntax. */
export function supportedRange(name: PulumiPackage): string {
  return SUPPORTED_PULUMI_PACKAGES[name].map((oldest) => `^${oldest}`).join(" || ");
}

/** Says which of the installed packages are not supported and how to fix that. Empty if all are supported. */
export function unsupportedPackages(installed: readonly InstalledPackage[]): string {
  const unsupported = installed.filter((each) => !isSupported(each));
  if (unsupported.length === 0) return "";
  const lines = unsupported.map(
    ({ name, version }) => `  - ${name}: got ${version}, but needs ${supportedRange(name)}`,
  );
  const wanted = unsupported.map((each) => `'${each.name}@${rangeToInstall(each)}'`);
  return [
    "EtcdCluster does not support the installed Pulumi packages; nothing was changed:",
    ...new Set(lines),
    `Run \`npm install ${[...new Set(wanted)].join(" ")} && npm dedupe\`.`,
  ].join("\n");
}

/** Stays within the installed major version if that is supported, because a provider's next one may replace resources. */
function rangeToInstall({ name, version }: InstalledPackage): string {
  const major = releaseOf(version)?.major;
  const oldest = SUPPORTED_PULUMI_PACKAGES[name].find((each) => parseVersion(each)?.major === major);
  return oldest ? `^${oldest}` : supportedRange(name);
}

/** Whether the component accepts this version of a package. */
export function isSupported({ name, version }: InstalledPackage): boolean {
  const release = releaseOf(version);
  if (!release) return false;
  return SUPPORTED_PULUMI_PACKAGES[name].some(
    (oldest) => release.major === parseVersion(oldest)?.major && !isOlderThan(release, oldest),
  );
}

/** A prerelease counts as the version that it leads to. */
function releaseOf(version: string) {
  return parseVersion(version.replace(/[-+].*/, ""));
}
