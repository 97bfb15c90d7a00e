import { shellQuote } from "../../core/controller/shell.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import type { Binding } from "../iamPolicy.ts";

export const ACCOUNT_ADMIN_ROLE = "roles/iam.serviceAccountAdmin";

/** Something that has its own IAM policy. A role that is granted on it does not show on its project. */
export interface IamResource {
  /** For messages, such as `the project my-project`. */
  readonly label: string;
  readonly api: "cloudkms" | "cloudresourcemanager" | "compute" | "iam" | "storage";
  /** The path of its `testIamPermissions` method. */
  readonly testPath: string;
  /** gcloud's group of commands for it, and the arguments that name it. */
  readonly gcloudGroup: string;
  readonly gcloudArgs: readonly string[];
  /** What it takes to grant a role on it. */
  readonly toGrant: { readonly role: string; readonly permissions: readonly string[] };
}

export function onProject(id: string): IamResource {
  return {
    label: `the project ${id}`,
    api: "cloudresourcemanager",
    testPath: `v1/projects/${id}:testIamPermissions`,
    gcloudGroup: "projects",
    gcloudArgs: [id],
    toGrant: {
      role: "roles/resourcemanager.projectIamAdmin",
      permissions: ["resourcemanager.projects.setIamPolicy"],
    },
  };
}

export function onBucket(name: string): IamResource {
  return {
    label: `gs://${name}`,
    api: "storage",
    testPath: `b/${name}/iam/testPermissions`,
    gcloudGroup: "storage buckets",
    gcloudArgs: [`gs://${name}`],
    toGrant: { role: "roles/storage.admin", permissions: ["storage.buckets.setIamPolicy"] },
  };
}

/** Google spells the pools' permissions in two ways. The label keeps them in a request of their own, in case it rejects ours. */
export function onIdentityPools(project: string): IamResource {
  return { ...onProject(project), label: `the identity pools of ${project}` };
}

/** @param name `projects/P/locations/L/keyRings/R/cryptoKeys/K` */
export function onKey(name: string): IamResource {
  return {
    label: `the key ${name}`,
    api: "cloudkms",
    testPath: `v1/${name}:testIamPermissions`,
    gcloudGroup: "kms keys",
    gcloudArgs: [name],
    toGrant: { role: "roles/cloudkms.admin", permissions: ["cloudkms.cryptoKeys.setIamPolicy"] },
  };
}

/** @param project the project to use if the address does not name one, as with Compute Engine's default account. */
export function onServiceAccount(email: string, project: string): IamResource {
  return {
    label: email,
    api: "iam",
    testPath: `v1/projects/-/serviceAccounts/${email}:testIamPermissions`,
    gcloudGroup: "iam service-accounts",
    gcloudArgs: [email, `--project=${projectOfAccount(email) ?? project}`],
    toGrant: { role: ACCOUNT_ADMIN_ROLE, permissions: ["iam.serviceAccounts.setIamPolicy"] },
  };
}

/** @param path `projects/P/regions/R/subnetworks/S` */
export function onSubnet(path: string): IamResource {
  const [, project, , region, , name = ""] = path.split("/");
  return {
    label: `the subnet ${path}`,
    api: "compute",
    testPath: `${path}/testIamPermissions`,
    gcloudGroup: "compute networks subnets",
    gcloudArgs: [name, `--region=${region}`, `--project=${project}`],
    toGrant: { role: "roles/compute.admin", permissions: ["compute.subnetworks.setIamPolicy"] },
  };
}

/** The shell command that grants a role. @param member undefined if the account is not known. */
export function grantCommand(
  { gcloudGroup, gcloudArgs }: IamResource,
  member: string | undefined,
  role: string,
): string {
  const args = [...gcloudArgs, `--member=${member ?? "user:YOU"}`, `--role=${role}`];
  // Without --condition, gcloud refuses to change a policy that has a conditional binding. Subnets have no such flag.
  const condition = gcloudGroup.startsWith("compute") ? [] : ["--condition=None"];
  return `gcloud ${gcloudGroup} add-iam-policy-binding ${[...args, ...condition].map(shellQuote).join(" ")}`;
}

/** `--all` removes the binding whether or not it has a condition. */
export function revokeCommand({ gcloudGroup, gcloudArgs }: IamResource, { role, member }: Binding): string {
  const args = [...gcloudArgs, `--member=${member}`, `--role=${role}`, "--all"];
  return `gcloud ${gcloudGroup} remove-iam-policy-binding ${args.map(shellQuote).join(" ")}`;
}
