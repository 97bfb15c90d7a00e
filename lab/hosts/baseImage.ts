import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../checkout.ts";
import type { HostRelease } from "./backend.ts";

const RECIPE = join(ROOT, "lab/hosts/image");

/** Debian's versions as image families name them, and their releases. */
export const RELEASES: { readonly [family: string]: HostRelease } = {
  "debian-12": "bookworm",
  "debian-13": "trixie",
};

/** The lab's cache: `ETCD_LAB_CACHE`, by default below the user's cache folder. */
function cacheDir(): string {
  return (
    process.env.ETCD_LAB_CACHE ?? join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "etcd-on-gce")
  );
}

/** The base image for a host's Debian release has not been built. */
export class MissingImageError extends Error {
  constructor(release: HostRelease) {
    const [family] = Object.entries(RELEASES).find(([, its]) => its === release) ?? [];
    super(`the lab has no ${family} image yet; run \`lab build image ${family}\` first`);
    this.name = "MissingImageError";
  }
}

/** The directory of a release's base image, whether or not it has been built. */
export function baseImageDir(release: HostRelease): string {
  const hash = createHash("sha256");
  for (const file of ["packages.txt", "customize.sh"]) hash.update(readFileSync(join(RECIPE, file)));
  return join(cacheDir(), "images", `${release}-${hash.digest("hex").slice(0, 12)}`);
}
