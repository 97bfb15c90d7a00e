import type { SettingValues } from "./index.ts";

/** The Pulumi project's name, unless it has been renamed. */
const PRODUCT = "etcd-on-gce";

/** Settings that no other part of a program has. */
const DISTINCTIVE_SETTINGS: readonly (keyof SettingValues)[] = [
  "acceptDataLoss",
  "apiServerSourceRanges",
  "caTrusted",
  "certEarlyRenewalHours",
  "etcdDownloadBaseUrl",
  "etcdFlags",
  "etcdSha256",
  "exportSshAccess",
  "metricsSourceRanges",
  "peerMembersOnly",
  "quotaBackendBytes",
  "sshDialErrorLimit",
  "sshReach",
  "sshSourceRanges",
];

/**
 * Returns the configuration keys that are meant for this program but would be ignored, because their namespace is not
 * the project's name. That happens after a rename of the project, or with a typo in the namespace.
 *
 * Other parts of a program have settings with the same names, such as `gcp:region` and `myapp:labels`. So a namespace counts
 * only when it is this product's name, or holds a setting that no other program has.
 */
export function strayKeys(keys: readonly string[], project: string): string[] {
  const given = new Set(keys);
  const isOurs = (namespace: string) =>
    namespace === PRODUCT || DISTINCTIVE_SETTINGS.some((name) => given.has(`${namespace}:${name}`));
  return keys.filter((key) => {
    const [namespace = ""] = key.split(":");
    return namespace !== project && isOurs(namespace);
  });
}
