import { dirname, join, resolve } from "node:path";

/** The root of the checkout. */
export const ROOT = dirname(import.meta.dirname);

/** The lab's state directory: ETCD_LAB_DIR, or `.lab` in the checkout. `lab down` removes it. */
export const LAB_DIR = resolve(process.env.ETCD_LAB_DIR || join(ROOT, ".lab"));
