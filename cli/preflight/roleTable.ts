// Who needs which role on what, and why. `init`'s grants, the check of permissions and the manual's tables all come from
// this table. After a change, run `npm run generate`.

import { REPORTER_ROLE } from "../../core/alerts/reports.ts";
import { WRITER_ROLE } from "../../core/etcd/backup.ts";
import { ACCOUNT_ADMIN_ROLE } from "./iam.ts";
import {
  FIREWALL_PERMISSIONS,
  named,
  networkPermissions,
  subnetPermissions,
  vmPermissions,
} from "./permissionLists.ts";
import { hostProjectOf } from "./project.ts";
import type { RoleScope } from "./roles.ts";

/** What a role is granted on. A row does not apply to a stack that has no such thing. */
export type Place =
  | "project"
  | "identityPools"
  | "stateBucket"
  | "key"
  | "backupBucket"
  | "vmAccount"
  | "loginAccount"
  | "sharedSubnet"
  | "hostProject";

export type Condition = "iap" | "alerts" | "namedAccount" | "programsAccount" | "programsAccountWithOsLogin";

export interface RoleRow {
  readonly role: string;
  readonly on: Place;
  /** What the role is for. It completes "Let them". In messages, "the account" becomes the account's address. */
  readonly why: string;
  readonly when?: Condition;
  /** The permissions in the role that are tested for the person who runs `init` or `selftest`. */
  readonly permissions?: readonly string[] | ((scope: RoleScope) => readonly string[]);
}

const COMPUTE_ADMIN_ROLE = "roles/compute.admin";
export const STORAGE_ADMIN_ROLE = "roles/storage.admin";
const STATE_WRITER_ROLE = "roles/storage.objectAdmin";
const SNOOZE_ROLE = "roles/monitoring.snoozeEditor";
export const KMS_ADMIN_ROLE = "roles/cloudkms.admin";
export const MONITORING_EDITOR_ROLE = "roles/monitoring.editor";
export const POOL_ADMIN_ROLE = "roles/iam.workloadIdentityPoolAdmin";
const ACT_AS_ROLE = "roles/iam.serviceAccountUser";
export const LOGIN_ROLE = "roles/compute.osAdminLogin";
export const TOKEN_CREATOR_ROLE = "roles/iam.serviceAccountTokenCreator";
export const IMPERSONATE = "iam.serviceAccounts.getAccessToken";

const row = (
  role: string,
  on: Place,
  why: string,
  more?: Pick<RoleRow, "when" | "permissions">,
): RoleRow => ({ role, on, why, ...more });

const MANAGE_VMS = row(COMPUTE_ADMIN_ROLE, "project", "manage the VMs, disks and network", {
  permissions: ({ project, settings }) => [
    ...vmPermissions(settings),
    ...(hostProjectOf(project, settings) ? [] : networkPermissions(settings)),
  ],
});
const USE_SHARED_VPC = [
  row("roles/compute.networkUser", "sharedSubnet", "put the VMs in the subnet", {
    permissions: ({ settings }) => subnetPermissions(settings),
  }),
  row("roles/compute.securityAdmin", "hostProject", "manage the firewall rules", {
    permissions: [...FIREWALL_PERMISSIONS, "compute.globalOperations.get"],
  }),
];
const TUNNEL = row("roles/iap.tunnelResourceAccessor", "project", "connect to the controllers", {
  permissions: ["iap.tunnelInstances.accessViaIAP"],
});
const ACT_AS = row(ACT_AS_ROLE, "vmAccount", "create VMs that run as the account", {
  permissions: ["iam.serviceAccounts.actAs"],
});
/** These let their holder impersonate every account in the project, so nobody gets them once the account is named. */
const CREATE_VM_ACCOUNT: readonly RoleRow[] = [
  row(ACCOUNT_ADMIN_ROLE, "project", "create the controllers' account", {
    when: "programsAccount",
    // With OS Login, the program lets the login account act as the VMs' account.
    permissions: ({ settings }) =>
      named("iam.serviceAccounts", `create delete get${settings.osLoginServiceAccount && " setIamPolicy"}`),
  }),
  { ...ACT_AS, on: "project", when: "programsAccount" },
];
/** Not even an Owner has this permission. */
const USE_OS_LOGIN = row(TOKEN_CREATOR_ROLE, "loginAccount", "impersonate the account", {
  permissions: [IMPERSONATE],
});
const WRITE_STATE = [
  row(STATE_WRITER_ROLE, "stateBucket", "read and write the state", {
    permissions: named("storage.objects", "create delete get list"),
  }),
  row("roles/cloudkms.cryptoKeyEncrypterDecrypter", "key", "encrypt and decrypt the state's secrets", {
    permissions: named("cloudkms.cryptoKeyVersions", "useToEncrypt useToDecrypt"),
  }),
];
/** Anyone who can write the state can run code in the next `pulumi up`, so these only read. */
const READ_STATE = [
  row("roles/storage.objectViewer", "stateBucket", "read the state"),
  row("roles/cloudkms.cryptoKeyDecrypter", "key", "decrypt the state's secrets"),
];
const SEE_VMS = row("roles/compute.viewer", "project", "see the VMs, disks and network");
const PREVIEW = [
  SEE_VMS,
  row("roles/iam.serviceAccountViewer", "project", "see the service accounts"),
  ...READ_STATE,
  row("roles/compute.networkViewer", "hostProject", "see the network"),
];

export const ROLES = {
  /** The person who runs `init`. These roles are checked, and never granted. */
  installer: [
    row("roles/serviceusage.serviceUsageAdmin", "project", "enable APIs", {
      permissions: ["serviceusage.services.enable"],
    }),
    row(STORAGE_ADMIN_ROLE, "project", "create the buckets", { permissions: ["storage.buckets.create"] }),
    row(KMS_ADMIN_ROLE, "project", "create the key", {
      permissions: ["cloudkms.keyRings.create", ...named("cloudkms.cryptoKeys", "create setIamPolicy")],
    }),
    row(ACCOUNT_ADMIN_ROLE, "project", "create service accounts", {
      permissions: named("iam.serviceAccounts", "create setIamPolicy"),
    }),
    row("roles/resourcemanager.projectIamAdmin", "project", "grant roles", {
      permissions: ["resourcemanager.projects.setIamPolicy"],
    }),
    row(MONITORING_EDITOR_ROLE, "project", "set up the alerts", {
      permissions: [
        ...named("monitoring.alertPolicies", "create update delete"),
        "monitoring.notificationChannels.create",
        "monitoring.timeSeries.create",
      ],
    }),
    row(POOL_ADMIN_ROLE, "identityPools", "let GitHub's jobs log in", {
      permissions: ["Pools", "PoolProviders"].map(
        (kind) => `iam.googleapis.com/workloadIdentity${kind}.create`,
      ),
    }),
  ],
  /** Anyone who runs `pulumi up`. `init` grants its own user those on the state bucket, the key and the login account. */
  deployer: [
    MANAGE_VMS,
    ...USE_SHARED_VPC,
    ...CREATE_VM_ACCOUNT,
    { ...ACT_AS, when: "namedAccount" },
    USE_OS_LOGIN,
    { ...TUNNEL, when: "iap" },
    ...WRITE_STATE,
  ],
  /** Anyone who logs in to a controller. Only the manual uses these. */
  visitor: [TUNNEL, SEE_VMS, ...READ_STATE],
  /** Anyone who runs a preview by hand, besides the roles of the job. Only the manual uses this. */
  previewer: [row("roles/iam.serviceAccountViewer", "loginAccount", "see the account")],
  /** Repairs and restores run from a laptop, so the people on call need every role that `pulumi up` and `restore` need. */
  onCall: [
    MANAGE_VMS,
    ...USE_SHARED_VPC,
    ACT_AS,
    USE_OS_LOGIN,
    { ...TUNNEL, when: "iap" },
    row("roles/iam.serviceAccountViewer", "vmAccount", "refresh the login account's grant", {
      when: "programsAccountWithOsLogin",
    }),
    ...WRITE_STATE,
    row(STORAGE_ADMIN_ROLE, "backupBucket", "read and restore backups"),
    row("roles/monitoring.viewer", "project", "see the alerts", { when: "alerts" }),
    row(SNOOZE_ROLE, "project", "silence the alerts", { when: "alerts" }),
  ],
  backupAdmin: [row(STORAGE_ADMIN_ROLE, "backupBucket", "read backups and manage the bucket")],
  controllers: [
    row(WRITER_ROLE, "backupBucket", "add backups"),
    row(REPORTER_ROLE, "project", "report to Cloud Monitoring", { when: "alerts" }),
  ],
  /** `osLoginServiceAccount`. */
  loginAccount: [
    row(LOGIN_ROLE, "project", "log in as root to every VM of the project that uses OS Login"),
    row(ACT_AS_ROLE, "vmAccount", "act as the account, which OS Login requires"),
  ],
  // The workflows' jobs. `init` leaves their roles in a Shared VPC to the host project's administrators.
  /** A preview runs unreviewed code, so it gets no tunnel to the controllers. */
  preview: PREVIEW,
  verify: [
    ...PREVIEW,
    TUNNEL,
    // This role shows the names and sizes of objects, but does not allow reading them.
    row("roles/storage.legacyBucketReader", "backupBucket", "list backups"),
    row("roles/monitoring.viewer", "project", "check the alert policies", { when: "alerts" }),
  ],
  up: [
    MANAGE_VMS,
    ...USE_SHARED_VPC,
    TUNNEL,
    ...WRITE_STATE,
    { ...ACT_AS, when: "namedAccount" },
    ...CREATE_VM_ACCOUNT,
    USE_OS_LOGIN,
  ],
} as const satisfies Record<string, readonly RoleRow[]>;

export type Holder = keyof typeof ROLES;
