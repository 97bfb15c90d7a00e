// Applies the table of roles to one stack.

import type { Settings } from "../../core/settings/index.ts";
import {
  type IamResource,
  onBucket,
  onIdentityPools,
  onKey,
  onProject,
  onServiceAccount,
  onSubnet,
} from "./iam.ts";
import type { Need } from "./permissions.ts";
import { hostProjectOf } from "./project.ts";
import { type Condition, type Holder, type Place, ROLES, type RoleRow } from "./roleTable.ts";

/** The things in a stack that roles are granted on. */
export interface RoleScope {
  readonly project: string;
  readonly settings: Settings;
  /** The controllers' account, if its address is known. */
  readonly vmAccount?: string | undefined;
  /** Whether `serviceAccountEmail` names that account. Otherwise the program creates it. */
  readonly isAccountNamed: boolean;
  readonly stateBucket?: string | undefined;
  readonly key?: string | undefined;
  readonly backupBucket?: string | undefined;
}

/** A row of the table, on one of a stack's resources. */
export interface Role extends Need {
  readonly place: Place;
  readonly why: string;
  /** Whether the role is only needed once the stack has alerts. */
  readonly isForAlerts: boolean;
}

/** The scope of a cluster alone, without its state and its backups. */
export function scopeOfCluster(project: string, settings: Settings): RoleScope {
  const { serviceAccountEmail } = settings;
  return { project, settings, vmAccount: serviceAccountEmail, isAccountNamed: !!serviceAccountEmail };
}

/** The holder's roles in this stack, in the table's order. @param places if given, only the roles on these. */
export function rolesOf(holder: Holder, scope: RoleScope, ...places: Place[]): Role[] {
  const resources = resourcesIn(scope);
  const rows: readonly RoleRow[] = ROLES[holder];
  return rows.flatMap(({ role, on: place, why, when, permissions = [] }) => {
    const on = resources[place];
    if (!on || (when && !holds(when, scope)) || (places.length > 0 && !places.includes(place))) return [];
    return {
      on,
      place,
      role,
      why: why.replace("the account", () => on.label),
      permissions: typeof permissions === "function" ? permissions(scope) : permissions,
      isForAlerts: when === "alerts",
    };
  });
}

export function resourcesIn(scope: RoleScope): Readonly<Record<Place, IamResource | undefined>> {
  const { project, settings } = scope;
  const ifNamed = (name: string | undefined, on: (name: string) => IamResource) =>
    name ? on(name) : undefined;
  const onAccount = (email: string) => onServiceAccount(email, project);
  const host = hostProjectOf(project, settings);
  return {
    project: onProject(project),
    identityPools: onIdentityPools(project),
    stateBucket: ifNamed(scope.stateBucket, onBucket),
    key: ifNamed(scope.key, onKey),
    backupBucket: ifNamed(scope.backupBucket, onBucket),
    vmAccount: ifNamed(scope.vmAccount, onAccount),
    loginAccount: ifNamed(settings.osLoginServiceAccount, onAccount),
    sharedSubnet: ifNamed(host && settings.subnetwork, onSubnet),
    hostProject: ifNamed(host, onProject),
  };
}

function holds(condition: Condition, { settings, isAccountNamed }: RoleScope): boolean {
  return {
    iap: settings.sshReach === "iap",
    // Whether a stack has alerts depends on more than its settings, so callers go by `isForAlerts`.
    alerts: true,
    namedAccount: isAccountNamed,
    programsAccount: !isAccountNamed,
    programsAccountWithOsLogin: !isAccountNamed && !!settings.osLoginServiceAccount,
  }[condition];
}

/** What a step of `init` needs in a project: one permission, and the role that the table has for it. */
export function installerNeed(permission: string, project: string, isCertain = true): Need {
  const row = ROLES.installer.find(
    ({ permissions }) => Array.isArray(permissions) && permissions.includes(permission),
  );
  if (!row) throw new Error(`the table of roles lacks the permission ${permission}`);
  const on = row.on === "identityPools" ? onIdentityPools(project) : onProject(project);
  return { on, role: row.role, permissions: [permission], isCertain };
}
