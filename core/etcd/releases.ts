import type { Settings } from "../settings/index.ts";
import checksums from "./checksums.json" with { type: "json" };

/** CPU architectures that etcd publishes Linux releases for and GCE has machine types for. */
export type Architecture = "amd64" | "arm64";

/** Where the official etcd releases are downloaded from. */
export const OFFICIAL_DOWNLOAD_BASE_URL = "https://github.com/etcd-io/etcd/releases/download";

/**
 * sha256 of the official `etcd-vX.Y.Z-linux-ARCH.tar.gz`. They come from the copies of each release's SHA256SUMS that
 * kubespray and ansible-etcd keep, and those of 3.4.15 from public build scripts.
 *
 * `npm run releases -- add VERSION` adds one from SHA256SUMS itself. Any other version needs the setting `etcdSha256`.
 */
const SHA256: Readonly<Record<string, Readonly<Record<Architecture, string>>>> = checksums;

/** The versions whose checksums are known, oldest first. */
export const KNOWN_VERSIONS: readonly string[] = Object.keys(SHA256);

/** The known sha256 of a release tarball, in lower-case hex, or `undefined`. */
export function knownSha256(version: string, architecture: Architecture): string | undefined {
  return Object.hasOwn(SHA256, version) ? SHA256[version]?.[architecture] : undefined;
}

/** One downloadable etcd release. */
export interface Release {
  /** For example `3.4.10`. */
  readonly version: string;
  readonly architecture: Architecture;
  /** Full URL of the tarball, without user info. */
  readonly url: string;
  /** The URL's credentials, as a line of curl's configuration. Secret. */
  readonly curlConfig?: string;
  /** Lower-case hex, 64 characters. */
  readonly sha256: string;
}

/** The release that the settings call for, and where to download it. */
export function releaseOf(settings: Settings): Release {
  const { etcdVersion: version, architecture, etcdDownloadBaseUrl, etcdSha256 } = settings;
  const { baseUrl, ...secret } = splitCredentials(etcdDownloadBaseUrl);
  // Validation has already refused a release that has no checksum.
  const sha256 = etcdSha256 || (knownSha256(version, architecture) ?? "");
  return { version, architecture, url: releaseUrl(baseUrl, version, architecture), sha256, ...secret };
}

/** The tarball of a release below `baseUrl`, in the layout of etcd's official downloads. */
export function releaseUrl(baseUrl: string, version: string, architecture: Architecture): string {
  return `${baseUrl.replace(/\/+$/, "")}/v${version}/${tarballName(version, architecture)}`;
}

/** The file name of an official release. */
export function tarballName(version: string, architecture: Architecture): string {
  return `etcd-v${version}-linux-${architecture}.tar.gz`;
}

/** Whether releases come from Cloud Storage, which the controllers read with their service account. */
export function isInBucket(baseUrl: string): boolean {
  return baseUrl.startsWith("gs://");
}

/** Separates the credentials in a base URL from the rest of it. */
export function splitCredentials(
  baseUrl: string,
): { readonly baseUrl: string } & Pick<Release, "curlConfig"> {
  const [, scheme = "", user, rest = ""] = /^(\w+:\/\/)(?:([^/@]*)@)?(.*)$/.exec(baseUrl) ?? [];
  if (user === undefined) return { baseUrl };
  const quoted = decodeURIComponent(user).replace(/[\\"]/g, "\\$&");
  return { baseUrl: scheme + rest, curlConfig: `user = "${quoted}"\n` };
}

/**
 * Whether the URL's credentials, if it has any, decode to printable ASCII and so fit on one line of curl's
 * configuration.
 */
export function hasValidCredentials(url: string): boolean {
  const user = /^\w+:\/\/(?:([^/@]*)@)?/.exec(url)?.[1] ?? "";
  try {
    return /^[\x20-\x7e]*$/.test(decodeURIComponent(user)) && !/@/.test(url.replace(/^\w+:\/\/[^/@]*@/, ""));
  } catch {
    return false;
  }
}
