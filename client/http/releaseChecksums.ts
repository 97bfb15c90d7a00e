import { type Architecture, tarballName } from "../../core/etcd/releases.ts";
import { httpRequest } from "./request.ts";

/** A release's `SHA256SUMS`, in which each line is a hash, two spaces and a file's name. */
export interface ReleaseChecksums {
  readonly version: string;
  readonly url: string;
  readonly text: string;
}

/** Downloads a release's `SHA256SUMS`. @throws Error that names the URL and the cause. */
export async function downloadChecksums(version: string, baseUrl: string): Promise<ReleaseChecksums> {
  const url = `${baseUrl.replace(/\/+$/, "")}/v${version}/SHA256SUMS`;
  try {
    const { ok, status, text } = await httpRequest(new URL(url), { limitMs: 30_000 });
    if (ok) return { version, url, text };
    throw new Error(`HTTP status ${status}`);
  } catch (error) {
    throw new Error(`${url}: ${(error as Error).message}`);
  }
}

/**
 * Returns the tarball's line, and the hash in it.
 *
 * @throws Error unless there is exactly one such line, because etcd has published files that were wrong or incomplete.
 */
export function checksumIn(
  { version, url, text }: ReleaseChecksums,
  architecture: Architecture,
): { readonly line: string; readonly sha256: string } {
  const tarball = tarballName(version, architecture);
  const lines = text.split(/\r?\n/).filter((line) => /^[0-9a-f]{64} [ *](\S+)$/.exec(line)?.[1] === tarball);
  const [line] = lines;
  if (!line || lines.length > 1) throw new Error(`${url}: ${lines.length} checksums of ${tarball}, not one`);
  return { line, sha256: line.slice(0, 64) };
}
