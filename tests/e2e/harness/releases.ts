import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { PREVIOUS_MINOR, RECOMMENDED } from "./recommended.ts";

const LAB = join(import.meta.dirname, "../../../lab/bin/lab");

/**
 * Adds the etcd releases that most suites run, if the lab's mirror lacks them. For the soak tests, also builds the
 * Debian 13 image.
 */
export default function getReleases(_globals: unknown, { displayName }: { displayName?: { name: string } }) {
  // The harness runs programs such as losetup, which are not on the PATH that a Debian user passes through sudo.
  process.env.PATH += ":/usr/local/sbin:/usr/sbin:/sbin";
  const isSoak = displayName?.name === "soak";
  for (const version of [...(isSoak ? ["3.4.23"] : []), PREVIOUS_MINOR, RECOMMENDED]) {
    process.stderr.write(`etcd ${version}: adding it to the mirror if it is missing\n`);
    execFileSync(LAB, ["build", "etcd", version], { stdio: ["ignore", "ignore", "inherit"] });
  }
  if (isSoak) execFileSync(LAB, ["build", "image", "debian-13"], { stdio: ["ignore", "ignore", "inherit"] });
}
