import type { FastifyInstance } from "fastify";
import { tokenOf } from "../storage/token.ts";
import { refuseAccount } from "./conditions/policies.ts";
import { ApiError, notImplemented } from "./errors.ts";
import { fingerprint } from "./fingerprint.ts";
import { ACCOUNT_USER, grants, type Policy } from "./iamPolicies.ts";
import type { Resource, Store } from "./store.ts";

/** The identity of every caller whose token does not belong to a service account. */
const LAB_USER = "user:lab";
const TOKEN_CREATOR = "roles/iam.serviceAccountTokenCreator";

interface Call {
  readonly Params: { readonly project: string; readonly account: string };
  readonly Body: {
    readonly accountId?: string;
    readonly serviceAccount?: Resource;
    readonly policy?: Resource;
  };
}

/** IAM's service account API: https://cloud.google.com/iam/docs/reference/rest/v1/projects.serviceAccounts */
export function registerAccounts(app: FastifyInstance, store: Store): void {
  const base = "/iam/v1/projects/:project/serviceAccounts";

  app.post<Call>(base, ({ params: { project }, body: { accountId = "", serviceAccount } }) => {
    if (!/^[a-z]([-a-z0-9]{4,28}[a-z0-9])$/.test(accountId)) {
      const message = `Invalid service account ID: ${accountId}. It must be 6 to 30 characters of [a-z]([-a-z0-9]*[a-z0-9]).`;
      throw new ApiError(400, "badRequest", message, { status: "INVALID_ARGUMENT" });
    }
    const email = `${accountId}@${project}.iam.gserviceaccount.com`;
    const name = `projects/${project}/serviceAccounts/${email}`;
    if (store.get(name)) {
      const message = `Service account ${accountId} already exists within project projects/${project}.`;
      throw new ApiError(409, "alreadyExists", message, { status: "ALREADY_EXISTS" });
    }
    refuseAccount(project, store);
    return put({ name, projectId: project, uniqueId: store.nextId(), email, ...serviceAccount });
  });

  app.get<Call>(base, ({ params: { project } }) => {
    const accounts = accountsIn(store).filter(({ projectId }) => projectId === project);
    return accounts.length > 0 ? { accounts } : {};
  });

  app.get<Call>(`${base}/:account`, ({ params }) => find(params, "get"));

  app.patch<Call>(`${base}/:account`, ({ params, body: { serviceAccount = {} } }) => {
    const { displayName, description } = serviceAccount;
    return put({ ...find(params, "update"), displayName, description });
  });

  app.post<Call>(`${base}/:account`, ({ params, body, url }) => {
    const [email = "", verb = ""] = params.account.split(":");
    const account = find({ ...params, account: email }, verb);
    if (verb === "testIamPermissions") return mayBeUsed(account) ? body : {};
    if (verb === "getIamPolicy") return policyOf(account);
    if (verb === "setIamPolicy") return put({ ...account, policy: body.policy }).policy;
    if (!["disable", "enable"].includes(verb)) throw notImplemented(`POST ${url}`);
    return put({ ...account, disabled: verb === "disable" });
  });

  // https://cloud.google.com/iam/docs/reference/credentials/rest/v1/projects.serviceAccounts/generateAccessToken
  app.post<Call>("/iamcredentials/v1/projects/-/serviceAccounts/:account", ({ params, url }) => {
    const [email = "", verb] = params.account.split(":");
    if (verb !== "generateAccessToken") throw notImplemented(`POST ${url}`);
    const account = accountsIn(store).find((one) => one.email === email);
    if (account && !account.disabled && grants(policyOf(account), LAB_USER, TOKEN_CREATOR))
      return { accessToken: tokenOf({ email, scopes: ["https://www.googleapis.com/auth/cloud-platform"] }) };
    throw denied("getAccessToken");
  });

  app.delete<Call>(`${base}/:account`, ({ params }) => {
    store.remove(String(find(params, "delete").name));
    return {};
  });

  function put(account: Resource): Resource {
    const changed = { ...account, etag: fingerprint({ ...account, etag: "" }) };
    store.put(String(account.name), changed);
    return changed;
  }

  function find({ project, account }: Call["Params"], verb: string): Resource {
    const found = accountsIn(store).find(({ email }) => email === account);
    if (found) return found;
    // With "-" for the project, IAM does not reveal that an account is missing. See `name` in
    // https://cloud.google.com/iam/docs/reference/rest/v1/projects.serviceAccounts/get
    if (project === "-") throw denied(verb);
    throw new ApiError(404, "notFound", "Unknown service account", { status: "NOT_FOUND" });
  }
}

function denied(verb: string): ApiError {
  const message = `Permission 'iam.serviceAccounts.${verb}' denied on resource (or it may not exist).`;
  return new ApiError(403, "forbidden", message, { status: "PERMISSION_DENIED" });
}

/** Returns an account's IAM policy. The default lets the lab's user run VMs as the account and impersonate it. */
export function policyOf({ policy }: Resource): Policy {
  const bindings = [ACCOUNT_USER, TOKEN_CREATOR].map((role) => ({ role, members: [LAB_USER] }));
  return (policy as Policy | undefined) ?? { bindings };
}

function mayBeUsed(account: Resource): boolean {
  return grants(policyOf(account), LAB_USER, ACCOUNT_USER);
}

/** @throws 400 if a VM's service account is missing, disabled or not usable by the caller. `default` always works. */
export function refuseUnusable(email: unknown, store: Store): void {
  if (email === "default" || email === undefined || email === "") return;
  const account = accountsIn(store).find((one) => one.email === email);
  if (account && !account.disabled && mayBeUsed(account)) return;
  const message =
    `The user does not have access to service account '${String(email)}'.  User: 'lab'.  ` +
    "Ask a project owner to grant you the iam.serviceAccountUser role on the service account";
  throw new ApiError(400, "serviceAccountAccessDenied", message);
}

/** Returns the service accounts of all projects. */
export function accountsIn(store: Store): Resource[] {
  const all = store.list("projects/").filter(({ path }) => path.includes("/serviceAccounts/"));
  return all.map(({ resource }) => resource);
}
