import { join } from "node:path";
import { inNamespace, type RawSettings, readYaml } from "../../cli/preflight/stackFile.ts";

/**
 * The directory with the tests' copies of the dev and prod stacks as they are shipped. A fork edits or deletes the real
 * files, so only tests/unit/stackFiles.test.ts may read those.
 */
export const SHIPPED_STACKS = import.meta.dirname;

export function shippedSettings(stack: string): RawSettings {
  return inNamespace(readYaml(join(SHIPPED_STACKS, `Pulumi.${stack}.yaml`)).config, "etcd-on-gce");
}

/** The etcd release that the prod stack is shipped with. */
export const PROD_ETCD_VERSION = String(shippedSettings("prod").etcdVersion);
