import { copyFileSync, existsSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../checkout.ts";
import { recordDir } from "./record.ts";

const FILES = join(ROOT, "lab/watch/host");
const UNIT = "lab-watch.service";

/**
 * Puts the unit that reports etcd's starts and stops into a host's root file system.
 *
 * @returns the argument for systemd-nspawn that lets the unit write to the lab's record.
 */
export function installWatch(root: string, labDir: string): string {
  const units = join(root, "usr/lib/systemd/system");
  const wants = join(units, "etcd.service.wants");
  // Later boots write nothing, because the boot disk may be full by then.
  if (!existsSync(join(wants, UNIT))) {
    copyFileSync(join(FILES, "lab-watch.sh"), join(root, "usr/lib/lab-watch.sh"));
    copyFileSync(join(FILES, UNIT), join(units, UNIT));
    mkdirSync(wants, { recursive: true });
    symlinkSync(`../${UNIT}`, join(wants, UNIT));
  }
  mkdirSync(recordDir(labDir), { recursive: true });
  return `--bind=${recordDir(labDir)}:/run/lab-watch`;
}
