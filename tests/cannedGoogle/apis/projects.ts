import { accountName, homeOf, Refusal } from "../cloud.ts";
import type { Call, Route } from "./call.ts";
import { LOCATIONS } from "./locations.ts";

function projectFor(call: Call, api: string, id: string, permission?: string) {
  call.requireApiAtHome(api);
  const project = call.cloud.project(id);
  return permission ? call.require(permission, project) : project;
}

function enable(call: Call, id: string, services: string[]) {
  const { apis } = projectFor(call, "serviceusage", id, "serviceusage.services.enable");
  for (const service of services) apis.add(service.replace(".googleapis.com", ""));
  return { name: "operations/noop.DONE_OPERATION", done: true };
}

function iamProject(call: Call, id: string) {
  call.requireApiAtHome("iam");
  return call.requireApi("iam", id);
}

/** Resource Manager, Cloud Billing, Service Usage and IAM's service accounts. */
export const PROJECT_ROUTES: readonly Route[] = [
  [
    /^GET \/cloudresourcemanager\/v1\/projects\/([^/:]+)$/,
    (call, id) => projectFor(call, "cloudresourcemanager", id, "resourcemanager.projects.get").json,
  ],
  [
    /^POST \/cloudresourcemanager\/v1\/projects\/([^/:]+):getEffectiveOrgPolicy$/,
    (call, id) => {
      const { policies } = projectFor(call, "cloudresourcemanager", id, "orgpolicy.policy.get");
      const { constraint } = call.body;
      const name = constraint.replace("constraints/", "");
      // Without a policy, the effective one is the constraint's default, which allows every location.
      const byDefault = name === LOCATIONS ? { listPolicy: { allValues: "ALLOW" } } : {};
      return { constraint, ...(policies[name] ?? byDefault) };
    },
  ],
  [
    /^POST \/cloudresourcemanager\/v1\/projects\/([^/:]+):(\w+Iam\w+)$/,
    (call, id, verb) =>
      call.iam(verb, "resourcemanager.projects", projectFor(call, "cloudresourcemanager", id)),
  ],
  [
    /^GET \/cloudbilling\/v1\/projects\/([^/]+)\/billingInfo$/,
    (call, id) => ({
      projectId: id,
      billingEnabled: projectFor(call, "cloudbilling", id, "resourcemanager.projects.get").hasBilling,
    }),
  ],
  [
    /^GET \/serviceusage\/v1\/projects\/([^/]+)\/services$/,
    (call, id) => ({
      services: [...projectFor(call, "serviceusage", id, "serviceusage.services.list").apis].map((api) => ({
        name: `projects/${id}/services/${api}.googleapis.com`,
        config: { name: `${api}.googleapis.com` },
        state: "ENABLED",
      })),
    }),
  ],
  [
    /^POST \/serviceusage\/v1\/projects\/([^/]+)\/services:batchEnable$/,
    (call, id) => enable(call, id, call.body.serviceIds),
  ],
  [
    /^POST \/serviceusage\/v1\/projects\/([^/]+)\/services\/([^/]+):enable$/,
    (call, id, service) => enable(call, id, [service]),
  ],
  [
    /^GET \/iam\/v1\/projects\/([^/]+)\/serviceAccounts$/,
    (call, id) => ({
      accounts: call.cloud.list(
        call.require("iam.serviceAccounts.list", iamProject(call, id)),
        "serviceAccounts",
      ),
    }),
  ],
  [
    /^POST \/iam\/v1\/projects\/([^/]+)\/serviceAccounts$/,
    (call, id) => {
      const project = call.require("iam.serviceAccounts.create", iamProject(call, id));
      const email = `${call.body.accountId}@${id}.iam.gserviceaccount.com`;
      const { json } = call.cloud.add(accountName(email), project, {
        ...call.body.serviceAccount,
        name: accountName(email),
        email,
      });
      call.cloud.unpropagated.add(email);
      return json;
    },
  ],
  [
    /^POST \/iam\/v1\/projects\/([^/]+)\/serviceAccounts\/([^/]+):(\w+Iam\w+)$/,
    (call, project, email, verb) => {
      iamProject(call, homeOf(email) ?? "");
      // With "-" for the project, IAM does not reveal that an account is missing.
      if (project === "-" && !call.cloud.resources.has(accountName(email)))
        throw new Refusal(
          403,
          `Permission 'iam.serviceAccounts.${verb}' denied on resource (or it may not exist).`,
        );
      return call.iam(verb, "iam.serviceAccounts", call.cloud.get(accountName(email)));
    },
  ],
];
