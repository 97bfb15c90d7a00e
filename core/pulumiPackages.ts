import { isOlderThan, parseVersion } from "./etcd/version.ts";

/** For each Pulumi package, the oldest supported version of each supported major version, in ascending order. */
export const SUPPORTED_PULUMI_PACKAGES = {
  // Older versions, and the stray release 4.5.0, ignore a connection's host key.
  "@pulumi/command": ["1.2.1"],
  "@pulumi/gcp": ["9.0.0", "10.0.0"],
  // Older SDKs silently drop resource options that keep the members from being replaced at the same time.
  "@pulumi/pulumi": ["3.248.0"],
  "@pulumi/tls": ["5.0.1"],
} as const;

export type PulumiPackage = keyof typeof SUPPORTED_PULUMI_PACKAGES;

/** From this version on, the provider fills in the default that 9.15 added when it reads an older state. */
const RECOMMENDED_GCP = "9.32.0";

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
  const wanted = unsupported.map(({ name }) => `'${name}@${supportedRange(name)}'`);
  return [
    "EtcdCluster does not support the installed Pulumi packages; nothing was changed:",
    ...new Set(lines),
    `Run \`npm install ${[...new Set(wanted)].join(" ")} && npm dedupe\`.`,
  ].join("\n");
}

/** Warns about versions that are supported, but have known defects. */
export function packageWarnings(installed: readonly InstalledPackage[]): string[] {
  return installed.flatMap(({ name, version }) => {
    const release = releaseOf(version);
    if (name !== "@pulumi/gcp" || !release || !isOlderThan(release, RECOMMENDED_GCP)) return [];
    return [
      `${name} ${version} can replace disks and VMs although their settings have not changed. ` +
        `Upgrade straight to ${RECOMMENDED_GCP} or later, as a change of its own: \`npm install '${name}@^${RECOMMENDED_GCP}'\``,
    ];
  });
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
