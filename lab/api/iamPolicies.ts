import type { FastifyInstance } from "fastify";
import { notImplemented } from "./errors.ts";
import type { Store } from "./store.ts";

/** An IAM policy without conditions. */
export type Policy = {
  readonly bindings?: readonly { readonly role: string; readonly members?: readonly string[] }[];
};

/** The role for running a VM as a service account, or logging in to such a VM. */
export const ACCOUNT_USER = "roles/iam.serviceAccountUser";

/** Whether the policy gives the member any of these roles. */
export function grants({ bindings = [] }: Policy, member: string, ...roles: string[]): boolean {
  return bindings.some(({ role, members = [] }) => roles.includes(role) && members.includes(member));
}

/** A project's IAM policy. Only OS Login and Cloud Monitoring read it. */
export function projectPolicy(project: string, store: Store): Policy {
  return store.get(`policies/${project}`) ?? {};
}

/** https://cloud.google.com/resource-manager/reference/rest/v1/projects/setIamPolicy */
export function registerProjectPolicy(app: FastifyInstance, store: Store): void {
  app.post<{ Params: { call: string }; Body: { policy?: Policy } }>(
    "/cloudresourcemanager/v1/projects/:call",
    ({ params, body, url }) => {
      const [project = "", verb] = params.call.split(":");
      if (verb === "setIamPolicy") store.put(`policies/${project}`, body.policy ?? {});
      else if (verb !== "getIamPolicy") throw notImplemented(`POST ${url}`);
      return projectPolicy(project, store);
    },
  );
}
