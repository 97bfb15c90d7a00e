import { accountsIn, policyOf } from "../api/accounts.ts";
import { ACCOUNT_USER, grants, projectPolicy } from "../api/iamPolicies.ts";
import { loginProfile } from "../api/osLogin.ts";
import type { Resource, Store } from "../api/store.ts";
import { metadataOf } from "./tree.ts";

/** The parameters that Google's NSS and PAM modules send. */
export type OsLoginQuery = Partial<
  Record<"username" | "uid" | "pagesize" | "pagetoken" | "email" | "policy", string>
>;

const ADMIN_LOGIN = "roles/compute.osAdminLogin";
/** The roles that satisfy each policy that a guest can ask about. */
const ROLES = new Map([
  ["login", ["roles/compute.osLogin", ADMIN_LOGIN]],
  ["adminLogin", [ADMIN_LOGIN]],
]);

/**
 * Answers a request below /computeMetadata/v1/oslogin/. Undefined means 404, which a guest reads as "no such user" or
 * "OS Login is off". The lab has no POSIX groups.
 */
export function osLoginAnswer(
  what: string,
  query: OsLoginQuery,
  instance: Resource,
  store: Store,
): object | undefined {
  const { attributes } = metadataOf(instance).instance;
  if (!/^(true|y|yes|1)$/i.test(attributes["enable-oslogin"] ?? "")) return undefined;
  if (what === "users") return users(query, instance, store);
  if (what !== "authorize") return undefined;
  // Despite its name, `email` holds the profile's name, which is the account's unique ID.
  const account = accountsIn(store).find(({ uniqueId }) => uniqueId === query.email);
  return { success: account !== undefined && isAuthorized(account, query.policy ?? "", instance, store) };
}

function users(query: OsLoginQuery, instance: Resource, store: Store): object | undefined {
  const profiles = accountsIn(store)
    .filter((account) => isAuthorized(account, "login", instance, store))
    .map(({ uniqueId }) => loginProfile(String(uniqueId), store))
    .filter(({ posixAccounts }) => posixAccounts.length > 0);
  // A listing ends with an empty page whose token is "0".
  if (query.pagesize)
    return query.pagetoken || profiles.length === 0
      ? { nextPageToken: "0" }
      : { loginProfiles: profiles, nextPageToken: "1" };
  const loginProfiles = profiles.filter(({ posixAccounts }) =>
    posixAccounts.some(({ username, uid }) => username === query.username || uid === query.uid),
  );
  return loginProfiles.length > 0 ? { loginProfiles } : undefined;
}

/** A login needs an OS Login role on the project, and permission to act as the VM's service account. */
function isAuthorized(account: Resource, policy: string, instance: Resource, store: Store): boolean {
  const member = `serviceAccount:${String(account.email)}`;
  const metadata = metadataOf(instance);
  const onProject = projectPolicy(metadata.project.projectId, store);
  const vmEmail = metadata.instance.serviceAccounts.default?.email;
  const mayActAsVm =
    vmEmail === undefined ||
    grants(onProject, member, ACCOUNT_USER) ||
    accountsIn(store).some((one) => one.email === vmEmail && grants(policyOf(one), member, ACCOUNT_USER));
  return !account.disabled && mayActAsVm && grants(onProject, member, ...(ROLES.get(policy) ?? []));
}
