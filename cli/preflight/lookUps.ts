// What `init` and `selftest` both ask Google. The checks that judge the answers are pure functions in the other files.

import { googleJsonIn } from "../../client/http/googleJson.ts";
import { httpRequest } from "../../client/http/request.ts";
import { at } from "../../core/json.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import { baseName, gcloudJson } from "../gcloud.ts";
import { Policy } from "../iamPolicy.ts";
import type { AccessFacts } from "./access.ts";
import type { CapacityFacts, MachineType, Quota, Region } from "./capacity.ts";
import { type ByName, type Fact, factOf, factsOf, known } from "./fact.ts";
import type { IamResource } from "./iam.ts";
import type { PermissionTest } from "./permissions.ts";
import type { OrgPolicy, Use } from "./policies.ts";
import type { Project } from "./project.ts";
import {
  type Login,
  missingSshPrograms,
  observeDefaultCredentials,
  observeLogin,
  pulumiVersion,
} from "./tools.ts";

/** The addresses of the APIs that are called directly, in the form of gcloud's `api_endpoint_overrides`. */
const ENDPOINTS = {
  cloudkms: "https://cloudkms.googleapis.com/",
  cloudresourcemanager: "https://cloudresourcemanager.googleapis.com/",
  compute: "https://compute.googleapis.com/compute/v1/",
  iam: "https://iam.googleapis.com/",
  storage: "https://storage.googleapis.com/storage/v1/",
};

/** Returns the facts for the first checks, and the login for further look-ups. */
export async function observeAccess(id: string): Promise<{ facts: AccessFacts; login?: Login }> {
  const [version, missing, login] = await Promise.all([
    pulumiVersion(),
    missingSshPrograms(),
    observeLogin(),
  ]);
  const tools = { pulumiVersion: version, missingSshPrograms: missing };
  if (login.state !== "known") return { facts: { ...tools, login } };
  const { account } = login.value;
  const [credentials, project, isBillingEnabled, apis] = await Promise.all([
    observeDefaultCredentials(),
    observeProject(id),
    observeBilling(id),
    factsOf([id, projectOfAccount(account ?? "") ?? id], observeApis),
  ]);
  const google = { credentials, project, isBillingEnabled, apis };
  return { facts: { ...tools, login: known({ account }), google }, login: login.value };
}

export function observeProject(id: string): Promise<Fact<Project>> {
  return factOf(gcloudJson<Project>("projects", "describe", id));
}

export function observeBilling(id: string): Promise<Fact<boolean>> {
  const billing = gcloudJson<{ billingEnabled?: boolean }>("billing", "projects", "describe", id);
  return factOf(billing.then(({ billingEnabled }) => !!billingEnabled));
}

function observeApis(id: string): Promise<Fact<string[]>> {
  const list = gcloudJson<{ config: { name: string } }[]>("services", "list", "--enabled", `--project=${id}`);
  return factOf(list.then((services) => services.map(({ config }) => config.name)));
}

/** This needs the Compute Engine API. */
export async function observeCapacity(id: string, region: string): Promise<CapacityFacts> {
  const info = gcloudJson<{ quotas?: Quota[] }>("compute", "project-info", "describe", `--project=${id}`);
  const [regions, projectQuotas] = await Promise.all([
    factOf(readRegions(id, region)),
    factOf(info.then(({ quotas = [] }) => quotas)),
  ]);
  return { regions, projectQuotas };
}

async function readRegions(id: string, name: string): Promise<{ names: string[]; own?: Region }> {
  const regions = await gcloudJson<Omit<Region, "machineTypes">[]>(
    "compute",
    "regions",
    "list",
    `--project=${id}`,
  );
  const [names, region] = [regions.map((one) => one.name), regions.find((one) => one.name === name)];
  if (!region) return { names };
  // Some regions also have special zones, such as us-central1-ai1a, which the settings do not accept.
  const zones = region.zones.map(baseName).filter((zone) => /-[a-z]$/.test(zone));
  const list = ["compute", "machine-types", "list", `--zones=${zones.join(",")}`, `--project=${id}`];
  const machineTypes = await gcloudJson<MachineType[]>(...list);
  return { names, own: { name, zones: zones.sort(), quotas: region.quotas, machineTypes } };
}

/** Reads the project's effective policy for each constraint. */
export function observeOrgPolicies(id: string, uses: readonly Use[]): Promise<ByName<OrgPolicy>> {
  const describe = ["resource-manager", "org-policies", "describe"];
  return factsOf(
    uses.map(({ constraint }) => constraint),
    (constraint) => factOf(gcloudJson<OrgPolicy>(...describe, constraint, "--effective", `--project=${id}`)),
  );
}

/** Asks each resource, in one request, which of the permissions the login has. The result is by the resource's label. */
export function observePermissions(
  login: Login,
  needs: readonly PermissionTest[],
): Promise<ByName<readonly string[]>> {
  const byLabel = Map.groupBy(needs, ({ on }) => on.label);
  return factsOf(byLabel.keys(), (label) => {
    const group = byLabel.get(label) as [PermissionTest];
    return factOf(
      grantedOf(login, group[0].on, [...new Set(group.flatMap(({ permissions }) => permissions))]),
    );
  });
}

/** Reads the resource's own policy. @param flags more flags for gcloud. */
export async function readPolicy(
  { gcloudGroup, gcloudArgs }: IamResource,
  ...flags: string[]
): Promise<Policy> {
  return Policy.parse(await gcloudJson(...gcloudGroup.split(" "), "get-iam-policy", ...gcloudArgs, ...flags));
}

/** Which of the permissions the login has. This calls the API directly, because gcloud has no command for it. */
async function grantedOf(
  login: Login,
  { api, testPath }: IamResource,
  permissions: readonly string[],
): Promise<string[]> {
  const url = new URL(testPath, login.endpoints[api] ?? ENDPOINTS[api]);
  // Cloud Storage takes the permissions in the URL, and the other APIs in the body.
  if (api === "storage")
    for (const permission of permissions) url.searchParams.append("permissions", permission);
  const response = await httpRequest(url, {
    accessToken: login.accessToken,
    json: api === "storage" ? undefined : { permissions },
    limitMs: 30_000,
  });
  // Google leaves the list out if it is empty.
  return (at(googleJsonIn(response), "permissions") ?? []) as string[];
}
