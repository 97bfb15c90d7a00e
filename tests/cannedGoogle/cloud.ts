import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { OrgPolicy } from "../../cli/preflight/policies.ts";

const TABLE: { roles: string[]; permissions: Record<string, string[]> } = parse(
  readFileSync(join(import.meta.dirname, "roles.yaml"), "utf8"),
);

// biome-ignore lint/suspicious/noExplicitAny: the bodies of Google's REST APIs.
export type Json = Record<string, any>;

export interface Binding {
  role: string;
  members: string[];
}

/** Anything that can have an IAM policy. It inherits the policy of its parent. */
export interface Resource {
  /** Such as `projects/P`, `buckets/B` or `projects/P/serviceAccounts/EMAIL`. */
  readonly name: string;
  readonly parent: Resource | undefined;
  readonly json: Json;
  bindings: Binding[];
}

export interface Project extends Resource {
  readonly id: string;
  readonly apis: Set<string>;
  /** The effective organisation policies, by constraint. */
  policies: Record<string, OrgPolicy>;
  hasBilling: boolean;
  ssdLimitGb: number;
}

const STATUS: Record<number, string> = {
  400: "INVALID_ARGUMENT",
  403: "PERMISSION_DENIED",
  404: "NOT_FOUND",
  409: "ALREADY_EXISTS",
  412: "FAILED_PRECONDITION",
  503: "UNAVAILABLE",
};

/** An error response. */
export class Refusal extends Error {
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  get status(): string | undefined {
    return STATUS[this.code];
  }
}

/** The state of the canned Google, and its IAM, which decides from Google's real roles. */
export class Cloud {
  readonly resources = new Map<string, Resource>();
  /** The requests that changed something. */
  readonly changes: string[] = [];
  /** New service accounts and identity pools. IAM is eventually consistent, so the first use of one is refused. */
  readonly unpropagated = new Set<string>();
  /** The members of each Google group, such as `group:oncall@example.com`. While there is none, every name is accepted. */
  readonly groups = new Map<string, string[]>();
  /** Whether some location cannot be reached. */
  hasOutage = false;
  isMonitoringDown = false;
  /** Whether `testIamPermissions` takes `iam.googleapis.com/…`, as the roles have it. Error messages use `iam.…`. */
  acceptsLongPermissionNames = true;

  /** Adds a project as the console creates it: with billing, and with most APIs disabled. */
  addProject(id: string): Project {
    const projectNumber = String(100_000_000_000 + this.resources.size);
    const parent = { type: "organization", id: "987654321" };
    return Object.assign(
      this.add(`projects/${id}`, undefined, {
        projectId: id,
        projectNumber,
        lifecycleState: "ACTIVE",
        parent,
      }),
      { id, apis: new Set(["serviceusage", "storage"]), policies: {}, hasBilling: true, ssdLimitGb: 500 },
    );
  }

  add(name: string, parent: Resource | undefined, json: Json = {}): Resource {
    if (this.resources.has(name)) throw new Refusal(409, `${name} already exists.`);
    const resource = { name, parent, json, bindings: [] };
    this.resources.set(name, resource);
    return resource;
  }

  get(name: string): Resource {
    const resource = this.resources.get(name);
    if (!resource) throw new Refusal(404, `${name} not found.`);
    return resource;
  }

  /** Google does not reveal whether a project exists. */
  project(id: string): Project {
    const project = this.projects().find((one) => one.id === id || one.json.projectNumber === id);
    if (!project) throw new Refusal(403, "The caller does not have permission");
    return project;
  }

  projects(): Project[] {
    return [...this.resources.values()].filter((one): one is Project => "apis" in one);
  }

  /** The resources below a parent whose names have this collection, such as `keyRings`. */
  list(parent: Resource, collection: string): Json[] {
    return [...this.resources.values()]
      .filter((one) => one.parent === parent && one.name.split("/").at(-2) === collection)
      .map(({ json }) => json);
  }

  /** @param roles such as `roles/owner`. */
  grant(name: string, member: string, ...roles: string[]): void {
    const resource = this.get(name);
    this.setPolicy(resource, [...resource.bindings, ...roles.map((role) => ({ role, members: [member] }))]);
  }

  /** Policies keep a deleted account's bindings, under another name: https://cloud.google.com/iam/docs/allow-policies#handle-deleted-members */
  deleteAccount(email: string): void {
    this.resources.delete(accountName(email));
    for (const binding of [...this.resources.values()].flatMap(({ bindings }) => bindings))
      binding.members = binding.members.map((one) =>
        one === memberOf(email) ? `deleted:${one}?uid=123456789012345678901` : one,
      );
  }

  setPolicy(resource: Resource, bindings: Binding[]): void {
    for (const { role, members } of bindings) {
      if (!TABLE.roles.includes(role.replace("roles/", ""))) throw new Error(`add ${role} to roles.yaml`);
      for (const member of members) this.requireMember(member);
    }
    resource.bindings = bindings;
  }

  allows(member: string, permission: string, resource: Resource | undefined): boolean {
    const roles = TABLE.permissions[permission];
    if (!roles) throw new Error(`add ${permission} to roles.yaml`);
    if (!resource) return false;
    const grants = ({ role, members }: Binding) =>
      roles.includes(role.replace("roles/", "")) && members.some((one) => this.includes(one, member));
    return resource.bindings.some(grants) || this.allows(member, permission, resource.parent);
  }

  /** On a bucket, `projectOwner:P` stands for the Owners of P, and likewise for Editors and Viewers. */
  private includes(entry: string, member: string): boolean {
    const [, basicRole, id = ""] = /^project(Owner|Editor|Viewer):(.*)$/.exec(entry) ?? [];
    if (!basicRole) return entry === member || !!this.groups.get(entry)?.includes(member);
    return this.project(id).bindings.some(
      ({ role, members }) => role === `roles/${basicRole.toLowerCase()}` && members.includes(member),
    );
  }

  private requireMember(member: string): void {
    const [type, email = ""] = member.split(":");
    if (type === "group" && this.groups.size > 0 && !this.groups.has(member))
      throw new Refusal(400, `Group ${email} does not exist.`);
    if (type === "user" && memberOf(email) !== member)
      throw new Refusal(400, `Principal ${email} is of type "serviceAccount".`);
    if (
      type === "serviceAccount" &&
      (this.unpropagated.delete(email) || !this.resources.has(accountName(email)))
    )
      throw new Refusal(400, `Service account ${email} does not exist.`);
  }
}

/** How IAM names an account. */
export function memberOf(email: string): string {
  return `${email.endsWith(".gserviceaccount.com") ? "serviceAccount" : "user"}:${email}`;
}

/** The project that a service account belongs to. Undefined for a user. */
export function homeOf(email: string): string | undefined {
  return /@(.*)\.iam\.gserviceaccount\.com$/.exec(email)?.[1];
}

export function accountName(email: string): string {
  return `projects/${homeOf(email)}/serviceAccounts/${email}`;
}
