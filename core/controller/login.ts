import { at } from "../json.ts";
import { DEPLOY_USER } from "./layout.ts";

/**
 * The metadata key that records which OS Login user the deploy key belongs to. A switch to or from OS Login reaches the
 * VMs one at a time and can be interrupted, so only the VM itself can say which user it accepts.
 */
export const OS_LOGIN_USER_KEY = "etcd-os-login-user";

/** The POSIX user name that OS Login gives a service account. */
export function osLoginUser(uniqueId: string): string {
  return `sa_${uniqueId}`;
}

/** The user that the deploy key logs in as, on a VM with this metadata. */
export function loginUserOf(metadata: unknown): string {
  const user = at(metadata, OS_LOGIN_USER_KEY);
  // The name becomes an argument of ssh(1), and anyone who can edit the VM can edit its metadata.
  return typeof user === "string" && /^sa_\d+$/.test(user) ? user : DEPLOY_USER;
}
