import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LAB_DIR, ROOT } from "../../checkout.ts";
import { mountPoints } from "../../hosts/mounts.ts";
import { LabError } from "./labError.ts";

export { LAB_DIR, ROOT };

/** A path below the lab's state directory. */
export function labPath(...parts: string[]): string {
  return join(LAB_DIR, ...parts);
}

// Marks the directory as a lab's, so that `lab down` never removes any other directory.
const MARKER = ".etcd-lab";

/**
 * Creates a root-only directory under the lab's state directory, and returns its path.
 *
 * @throws LabError if the state directory has files that the lab did not create, since `lab down` would delete them.
 */
export function labDirectory(...parts: string[]): string {
  const path = labPath(...parts);
  if (!existsSync(labPath(MARKER))) {
    mkdirSync(LAB_DIR, { recursive: true, mode: 0o700 });
    if (readdirSync(LAB_DIR).length > 0) {
      throw new LabError(
        `ETCD_LAB_DIR: got ${LAB_DIR}, which is not empty and was not created by the lab; use a new or empty directory`,
      );
    }
    writeFileSync(labPath(MARKER), "Made by lab/bin/lab, and removed by `lab/bin/lab down`.\n");
  }
  // The directory may have existed with looser permissions, and it will hold keys and the hosts' file systems.
  chmodSync(LAB_DIR, 0o700);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return path;
}

/**
 * Removes the lab's state directory.
 *
 * @throws LabError if the lab did not create it, or something is still mounted under it.
 */
export function removeLabDirectory(): void {
  if (!existsSync(LAB_DIR)) return;
  if (!existsSync(labPath(MARKER))) {
    throw new LabError(`${LAB_DIR} was not created by the lab (it has no ${MARKER}), so it was not removed`);
  }
  const mount = mountPoints().find((path) => path.startsWith(`${LAB_DIR}/`));
  if (mount) throw new LabError(`${mount} is still mounted; unmount it and run \`lab down\` again`);
  rmSync(LAB_DIR, { recursive: true, force: true });
}
