import { execFileSync } from "node:child_process";
import { mkdirSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import manifest from "../package.json" with { type: "json" };

const { bin, dependencies, peerDependencies } = manifest;

const ROOT = join(import.meta.dirname, "..");

/** Returns the path of the package's tarball. All tests share it, and it is rebuilt only when a source has changed. */
function packedTarball(): string {
  const step = join(ROOT, "lab/toolchain/steps/tarball.sh");
  execFileSync(step, ["make"], { stdio: "pipe" });
  return execFileSync(step, ["path"], { encoding: "utf8" }).trim();
}

/**
 * Unpacks the package into a project outside the checkout, as `npm install` does. Its dependencies are links to the
 * checkout's, so that nothing is downloaded.
 *
 * @returns the tarball's size in bytes.
 */
export function installInto(project: string): number {
  const tarball = packedTarball();
  const own = join(project, "node_modules/etcd-on-gce");
  mkdirSync(own, { recursive: true });
  execFileSync("tar", ["-xzf", tarball, "-C", own, "--strip-components=1"]);
  const link = (target: string, name: string) => {
    const path = join(project, "node_modules", name);
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path);
  };
  // Only what the package declares, so that an undeclared import fails here as it would for a user.
  for (const name of [...Object.keys({ ...dependencies, ...peerDependencies }), "@types/node"])
    link(join(ROOT, "node_modules", name), name);
  for (const [name, file] of Object.entries(bin)) link(join(own, file), `.bin/${name}`);
  return statSync(tarball).size;
}
