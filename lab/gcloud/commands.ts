import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { at } from "../../core/json.ts";
import { grants, type Policy } from "../api/iamPolicies.ts";
import { labPath } from "../commands/shared/paths.ts";
import { tokenOf } from "../storage/token.ts";

// The gcloud commands that the product runs, other than the tunnel. Each supports only the flags that the product
// passes. Anything else fails, including billing, quotas and organisation policies.

const API = "http://127.0.0.1:8700";
const COMPUTE = `${API}/compute/v1/projects`;
const PROJECTS = `${API}/cloudresourcemanager/v1/projects`;

/** Where the API lists each of gcloud's groups. */
const LISTS: Readonly<Record<string, string>> = {
  instances: "aggregated/instances",
  disks: "aggregated/disks",
  addresses: "aggregated/addresses",
  routers: "aggregated/routers",
  "networks subnets": "aggregated/subnetworks",
  networks: "global/networks",
  "firewall-rules": "global/firewalls",
};

/** A command line, and what it does with the pattern's groups. A string is printed as it is, anything else as JSON. */
const COMMANDS: readonly (readonly [RegExp, (...groups: string[]) => unknown])[] = [
  [/^auth (?:application-default )?print-access-token$/, () => "lab"],
  [/^version --format=json$/, () => ({ "Google Cloud SDK": "the lab's stand-in" })],
  [
    /^config list --format=json$/,
    () => ({
      core: { account: "lab@example.com" },
      api_endpoint_overrides: {
        cloudresourcemanager: `${API}/`,
        compute: `${API}/`,
        iam: `${API}/`,
        monitoring: `${API}/monitoring/`,
      },
    }),
  ],
  [
    new RegExp(`^compute (${Object.keys(LISTS).join("|")}) list --project=(\\S+) --format=json$`),
    listCompute,
  ],
  [/^compute instances delete (\S+) --zone=(\S+) --project=(\S+)$/, deleteInstance],
  [
    /^compute os-login describe-profile --impersonate-service-account=(\S+) --project=\S+ --format=json$/,
    (email) => call("GET", `${API}/oslogin/v1/users/${email}/loginProfile`, tokenOf({ email, scopes: [] })),
  ],
  [
    /^iam service-accounts list --project=(\S+) --format=json$/,
    async (project) =>
      at(await call("GET", `${API}/iam/v1/projects/${project}/serviceAccounts`), "accounts") ?? [],
  ],
  [
    /^projects get-iam-policy (\S+) --format=json$/,
    (project) => call("POST", `${PROJECTS}/${project}:getIamPolicy`),
  ],
  [
    /^projects (add|remove)-iam-policy-binding (\S+) --member=serviceAccount:(\S+) --role=(\S+) --format=none (?:--condition=None|--all) --project=\S+$/,
    changeProjectPolicy,
  ],
  [/^storage buckets list --project=\S+ --format=json$/, () => bucketNames().map((name) => ({ name }))],
  [
    /^storage buckets create gs:\/\/([a-z0-9-]+) --location=\S+ --uniform-bucket-level-access --public-access-prevention --soft-delete-duration=0 --project=\S+$/,
    createBucket,
  ],
  [
    /^storage buckets add-iam-policy-binding gs:\/\/([\w.-]+) --member=serviceAccount:(\S+) --role=roles\/storage\.(\w+) --project=\S+$/,
    grant,
  ],
  [/^storage buckets get-iam-policy gs:\/\/([\w.-]+) --format=json (?:--project=\S+|--quiet)$/, policyOf],
  [/^storage rm --recursive gs:\/\/([\w.-]+) --project=\S+$/, deleteBucket],
];

async function call(method: string, url: string, token = "lab", json: object = {}): Promise<unknown> {
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  const response = await fetch(url, {
    method,
    headers,
    body: method === "POST" ? JSON.stringify(json) : null,
  });
  const body: unknown = await response.json();
  if (!response.ok) throw new Error(String(at(body, "error", "message")));
  return body;
}

async function listCompute(group: string, project: string): Promise<unknown[]> {
  const items = at(await call("GET", `${COMPUTE}/${project}/${LISTS[group]}`), "items") ?? [];
  return Array.isArray(items) ? items : Object.values(items).flatMap((scope) => Object.values(scope).flat());
}

async function deleteInstance(name: string, zone: string, project: string): Promise<void> {
  const place = `${COMPUTE}/${project}/zones/${zone}`;
  let operation = await call("DELETE", `${place}/instances/${name}`);
  while (at(operation, "status") !== "DONE") {
    await sleep(500);
    operation = await call("GET", `${place}/operations/${at(operation, "name")}`);
  }
}

async function changeProjectPolicy(
  verb: string,
  project: string,
  account: string,
  role: string,
): Promise<void> {
  await call("GET", `${API}/iam/v1/projects/-/serviceAccounts/${account}`);
  const member = `serviceAccount:${account}`;
  const policy = (await call("POST", `${PROJECTS}/${project}:getIamPolicy`)) as Policy;
  if (verb === "remove" && !grants(policy, member, role))
    throw new Error("Policy bindings with the specified principal and role not found!");
  const others = (policy.bindings ?? [])
    .map((one) => ({
      ...one,
      members: (one.members ?? []).filter((each) => one.role !== role || each !== member),
    }))
    .filter(({ members }) => members.length > 0);
  const bindings = verb === "add" ? [...others, { role, members: [member] }] : others;
  await call("POST", `${PROJECTS}/${project}:setIamPolicy`, "lab", { policy: { bindings } });
}

// A bucket is a folder, and its roles are lines in a file: see lab/storage/server.ts.

function bucketNames(): string[] {
  return existsSync(labPath("buckets"))
    ? readdirSync(labPath("buckets")).filter((name) => !name.includes(".bucketMetadata"))
    : [];
}

function folderOf(bucket: string): string {
  if (!bucketNames().includes(bucket)) throw new Error(`gs://${bucket} not found: 404.`);
  return labPath(`buckets/${bucket}`);
}

function createBucket(bucket: string): void {
  if (bucketNames().includes(bucket))
    throw new Error("HTTPError 409: The requested bucket name is not available.");
  mkdirSync(labPath(`buckets/${bucket}`), { recursive: true });
  writeFileSync(labPath(`${bucket}.roles`), "");
}

async function grant(bucket: string, account: string, role: string): Promise<void> {
  folderOf(bucket);
  await call("GET", `${API}/iam/v1/projects/-/serviceAccounts/${account}`).catch(() => {
    throw new Error(`HTTPError 400: Service account ${account} does not exist.`);
  });
  appendFileSync(labPath(`${bucket}.roles`), `\n${account} ${role}\n`);
}

function policyOf(bucket: string): { bindings: { role: string; members: string[] }[] } {
  folderOf(bucket);
  const grants = readFileSync(labPath(`${bucket}.roles`), "utf8").matchAll(/^(\S+) (\w+)$/gm);
  const members = new Map<string, Set<string>>();
  for (const [, account, role = ""] of grants)
    members.set(role, (members.get(role) ?? new Set<string>()).add(`serviceAccount:${account}`));
  return {
    bindings: [...members].map(([role, all]) => ({ role: `roles/storage.${role}`, members: [...all] })),
  };
}

function deleteBucket(bucket: string): void {
  rmSync(folderOf(bucket), { recursive: true });
  rmSync(labPath(`${bucket}.roles`), { force: true });
}

async function main(line: string): Promise<void> {
  const [pattern, run] = COMMANDS.find(([each]) => each.test(line)) ?? [];
  if (!pattern || !run) throw new Error(`the lab's gcloud does not support \`${line}\``);
  const result = await run(...(pattern.exec(line) ?? []).slice(1));
  if (result !== undefined) console.log(typeof result === "string" ? result : JSON.stringify(result));
}

main(process.argv.slice(2).join(" ")).catch((error: Error) => {
  console.error(`ERROR: ${error.message}`);
  process.exitCode = 1;
});
