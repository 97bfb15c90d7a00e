import { type Json, Refusal } from "../cloud.ts";
import { type Call, type Route, requireAllowed } from "./call.ts";

const route = (pattern: string) => new RegExp(`^${pattern.replace(" ", " /iam/v1/projects/([^/]+)/")}$`);
const POOLS = "locations/global/workloadIdentityPools";
const PROVIDERS = `${POOLS}/([^/]+)/providers`;

function projectFor(call: Call, id: string, permission: string) {
  call.requireApiAtHome("iam");
  return call.require(`iam.googleapis.com/${permission}`, call.requireApi("iam", id));
}

/** Google names a pool by its project's number. */
function poolName(call: Call, id: string, permission: string, pool: string): string {
  return `projects/${projectFor(call, id, permission).json.projectNumber}/${POOLS}/${pool}`;
}

const operation = (name: string) => ({ name: `${name}/operations/1` });

function createPool(call: Call, id: string): Json {
  const name = poolName(
    call,
    id,
    "workloadIdentityPools.create",
    call.query.get("workloadIdentityPoolId") ?? "",
  );
  call.cloud.add(name, call.cloud.project(id), { ...call.body, name, state: "ACTIVE" });
  call.cloud.unpropagated.add(name);
  return operation(name);
}

function createProvider(call: Call, id: string, poolId: string): Json {
  const pool = call.cloud.get(poolName(call, id, "workloadIdentityPoolProviders.create", poolId));
  // gcloud does not wait for the operation that creates the pool.
  if (call.cloud.unpropagated.delete(pool.name)) throw new Refusal(404, "Requested entity was not found.");
  requireAllowed(call.cloud.project(id), "iam.workloadIdentityPoolProviders", call.body.oidc.issuerUri);
  const name = `${pool.name}/providers/${call.query.get("workloadIdentityPoolProviderId")}`;
  call.cloud.add(name, pool, { ...call.body, name, state: "ACTIVE" });
  return operation(name);
}

function listProviders(call: Call, id: string, poolId: string): Json {
  const pool = call.cloud.get(poolName(call, id, "workloadIdentityPoolProviders.list", poolId));
  const showsDeleted = call.query.get("showDeleted")?.toLowerCase() === "true";
  const providers = call.cloud
    .list(pool, "providers")
    .filter(({ state }) => showsDeleted || state !== "DELETED");
  return providers.length > 0 ? { workloadIdentityPoolProviders: providers } : {};
}

/** A deleted provider keeps its ID for 30 days, and cannot be updated. */
function changeProvider(verb: string, change: (call: Call) => Json): Route[1] {
  return (call, id = "", poolId = "", providerId = "") => {
    const pool = poolName(call, id, `workloadIdentityPoolProviders.${verb}`, poolId);
    const { name, json } = call.cloud.get(`${pool}/providers/${providerId}`);
    if ((json.state === "DELETED") !== (verb === "undelete"))
      throw new Refusal(400, `The provider is in the state ${json.state}.`);
    Object.assign(json, change(call));
    return operation(name);
  };
}

/** IAM's workload identity pools and their providers. */
export const IDENTITY_POOL_ROUTES: readonly Route[] = [
  [route(`POST ${POOLS}`), createPool],
  [
    route(`GET ${POOLS}/([^/]+)`),
    (call, id, pool) => call.cloud.get(poolName(call, id, "workloadIdentityPools.get", pool)).json,
  ],
  [route(`POST ${PROVIDERS}`), createProvider],
  [route(`GET ${PROVIDERS}`), listProviders],
  [route(`PATCH ${PROVIDERS}/([^/:]+)`), changeProvider("update", ({ body }) => body)],
  [route(`DELETE ${PROVIDERS}/([^/:]+)`), changeProvider("delete", () => ({ state: "DELETED" }))],
  [route(`POST ${PROVIDERS}/([^/:]+):undelete`), changeProvider("undelete", () => ({ state: "ACTIVE" }))],
];
