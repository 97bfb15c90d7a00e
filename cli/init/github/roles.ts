import type { Binding } from "../../iamPolicy.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../../preflight/googleErrors.ts";
import {
  grantCommand,
  type IamResource,
  onBucket,
  onKey,
  onProject,
  onServiceAccount,
} from "../../preflight/iam.ts";
import type { Action } from "../action.ts";
import { ACT_AS_ROLE } from "../serviceAccounts.ts";
import type { VmAccount } from "../vmAccount.ts";
import type { GitHubGoal } from "./goal.ts";
import { accountOf, type Job } from "./jobs.ts";
import { readBindings } from "./policy.ts";

type Place = "project" | "bucket" | "key" | "vmAccount";
type Roles = readonly (readonly [Place, role: string])[];

const TUNNEL = ["project", "roles/iap.tunnelResourceAccessor"] as const;
/** Anyone who can write the state can run code in the next `pulumi up`, so these only read. */
const READ: Roles = [
  ["project", "roles/compute.viewer"],
  ["project", "roles/iam.serviceAccountViewer"],
  ["bucket", "roles/storage.objectViewer"],
  ["key", "roles/cloudkms.cryptoKeyDecrypter"],
];
const DEPLOY: Roles = [
  ["project", "roles/compute.admin"],
  TUNNEL,
  ["bucket", "roles/storage.objectAdmin"],
  ["key", "roles/cloudkms.cryptoKeyEncrypterDecrypter"],
];
/** These let `etcd-up` impersonate every account in the project. It needs them only to create the VMs' account. */
const CREATE_VM_ACCOUNT: Roles = [
  ["project", "roles/iam.serviceAccountAdmin"],
  ["project", ACT_AS_ROLE],
];

export interface RolesPart {
  readonly missing: Readonly<Record<Job, readonly Action[]>>;
  readonly projectBindings: readonly Binding[];
}

/** Finds the roles that each job's account lacks. */
export async function inspectRoles(
  { project, backend }: GitHubGoal,
  { email: vmAccount, isNew }: VmAccount,
): Promise<RolesPart> {
  const resources: Record<Place, IamResource> = {
    project: onProject(project),
    bucket: onBucket(backend.bucket),
    key: onKey(backend.key),
    vmAccount: onServiceAccount(vmAccount, project),
  };
  const [inProject, bucket, key, onVmAccount] = await Promise.all([
    readBindings(resources.project),
    readBindings(resources.bucket),
    readBindings(resources.key),
    vmAccount && !isNew ? readBindings(resources.vmAccount) : [],
  ]);
  // A role on the project also applies to its service accounts.
  const bindings = { project: inProject, bucket, key, vmAccount: [...onVmAccount, ...inProject] };
  const missingOf = (job: Job, roles: Roles): Action[] => {
    const member = `serviceAccount:${accountOf(job, project)}`;
    return roles
      .filter(([place, role]) => !bindings[place].some((one) => one.role === role && one.member === member))
      .map(([place, role]) => ({
        title: `Grant etcd-${job} ${role} on ${place === "key" ? "the state's key" : resources[place].label}`,
        command: grantCommand(resources[place], member, role),
        ...(place === "project" && {
          needs: { on: resources.project, ...resources.project.toGrant, isCertain: true },
        }),
        // An earlier run may have created the account moments ago.
        retryOn: ACCOUNT_NOT_PROPAGATED[place === "vmAccount" && isNew ? "justCreated" : "asMember"],
      }));
  };
  return {
    missing: {
      // A preview runs unreviewed code, so it gets no tunnel to the controllers.
      preview: missingOf("preview", READ),
      verify: missingOf("verify", [...READ, TUNNEL]),
      up: missingOf("up", [
        ...DEPLOY,
        ...(vmAccount ? [["vmAccount", ACT_AS_ROLE] as const] : CREATE_VM_ACCOUNT),
      ]),
    },
    projectBindings: inProject,
  };
}
