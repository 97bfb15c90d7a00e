import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** The root of the checkout. This also works from a bundle, which is in a different directory than its sources. */
export const ROOT = checkoutOf(import.meta.dirname);

/** The lab's state directory: ETCD_LAB_DIR, or `.lab` in the checkout. `lab down` removes it. */
export const LAB_DIR = resolve(process.env.ETCD_LAB_DIR || join(ROOT, ".lab"));

function checkoutOf(directory: string): string {
  return existsSync(join(directory, "Pulumi.yaml")) ? directory : checkoutOf(dirname(directory));
}
