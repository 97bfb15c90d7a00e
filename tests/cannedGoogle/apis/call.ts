import { type Cloud, homeOf, type Json, memberOf, type Project, Refusal, type Resource } from "../cloud.ts";

/** `METHOD /path`, and the answer to it. The pattern's groups follow the call. */
export type Route = readonly [RegExp, (call: Call, ...groups: string[]) => unknown];

/** One request, with the checks that Google makes before it answers. */
export class Call {
  readonly cloud: Cloud;
  /** The caller's email address, which is also its access token. */
  readonly account: string;
  readonly url: URL;
  readonly body: Json;
  constructor(cloud: Cloud, account: string, url: URL, body: Json) {
    this.cloud = cloud;
    this.account = account;
    this.url = url;
    this.body = body;
  }

  get query(): URLSearchParams {
    return this.url.searchParams;
  }

  /** Returns the resource if the caller has the permission on it. */
  require<T extends Resource>(permission: string, resource: T): T {
    if (this.allows(permission, resource)) return resource;
    const denied = `Permission '${permission}' denied on resource '${resource.name}' (or it may not exist).`;
    const inStorage = `${this.account} does not have ${permission} access to the Google Cloud Storage bucket. `;
    throw new Refusal(403, permission.startsWith("storage.") ? inStorage + denied : denied);
  }

  /** Returns the project if the API is enabled in it. */
  requireApi(api: string, id: string): Project {
    const project = this.cloud.project(id);
    if (project.apis.has(api)) return project;
    const number = project.json.projectNumber;
    throw new Refusal(
      403,
      `${api} API has not been used in project ${number} before or it is disabled. Enable it by visiting https://console.developers.google.com/apis/api/${api}.googleapis.com/overview?project=${number} then retry. If you enabled this API recently, wait a few minutes for the action to propagate to our systems and retry.`,
    );
  }

  /** Most APIs count a service account's calls against its own project, and must be enabled there. */
  requireApiAtHome(api: string): void {
    const home = homeOf(this.account);
    if (home) this.requireApi(api, home);
  }

  /** The answer of `testIamPermissions`, which leaves out an empty list. */
  test(resource: Resource, asked: string[] = this.body.permissions): Json {
    const long = asked.find((permission) => permission.includes("/"));
    if (long && !this.cloud.acceptsLongPermissionNames)
      throw new Refusal(400, `Permission ${long} is not valid for this resource.`);
    const permissions = asked.filter((permission) => this.allows(permission, resource));
    return permissions.length > 0 ? { permissions } : {};
  }

  /** Answers `getIamPolicy`, `setIamPolicy` or `testIamPermissions`. @param type such as `iam.serviceAccounts`. */
  iam(verb: string, type: string, resource: Resource): Json {
    if (verb === "testIamPermissions") return this.test(resource);
    this.require(`${type}.${verb}`, resource);
    if (verb === "setIamPolicy")
      this.cloud.setPolicy(resource, (this.body.policy ?? this.body).bindings ?? []);
    return { bindings: resource.bindings, etag: "CAE=" };
  }

  private allows(permission: string, resource: Resource): boolean {
    return this.cloud.allows(memberOf(this.account), permission, resource);
  }
}

/** Refuses a value that one of the project's list constraints forbids. */
export function requireAllowed({ policies }: Project, constraint: string, value: string): void {
  const { allValues, allowedValues, deniedValues } = policies[constraint]?.listPolicy ?? {};
  if (allValues === "DENY" || deniedValues?.includes(value) || allowedValues?.includes(value) === false)
    throw new Refusal(412, `Request violates constraint 'constraints/${constraint}'`);
}
