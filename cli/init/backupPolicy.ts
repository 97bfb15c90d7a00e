import { type Action, withJsonFile } from "./action";
import type { BackupGoal } from "./backupFlags";

export const ADMIN_ROLE = "roles/storage.admin";
export const WRITER_ROLE = "roles/storage.objectCreator";
/** This role shows the names and sizes of objects, but does not allow reading them. */
export const LISTER_ROLE = "roles/storage.legacyBucketReader";

interface Binding {
  readonly role: string;
  readonly members: readonly string[];
  readonly condition?: object;
}

/** A bucket's IAM policy. One that has not been read from a bucket has no etag. */
export interface Policy {
  readonly bindings?: readonly Binding[];
  readonly etag?: string;
}

export interface Grant {
  readonly role: string;
  readonly member: string;
  /** What the role lets the member do, for the list of actions. */
  readonly purpose: string;
}

export function hasGrant({ bindings = [] }: Policy, { role, member }: Grant): boolean {
  const isMember = (one: string) => one.toLowerCase() === member.toLowerCase();
  return bindings.some((one) => one.role === role && !one.condition && one.members.some(isMember));
}

/** Whether Google made this grant with the bucket, for the project's Viewers, Editors or Owners. */
function isDefaultGrant(role: string, member: string, project: string): boolean {
  const [, named = ""] = /^project(?:Viewer|Editor|Owner):(.*)/.exec(member) ?? [];
  // A policy may name a project by its number. Leaving the bucket open would be worse than closing it to another project.
  return role.startsWith("roles/storage.legacy") && (named === project || /^\d+$/.test(named));
}

/** Whether any service account of this project may add backups. */
export function hasWriterFrom({ bindings = [] }: Policy, project: string): boolean {
  const isOwn = (member: string) => member.endsWith(`@${project}.iam.gserviceaccount.com`);
  return bindings.some(({ role, members }) => role === WRITER_ROLE && members.some(isOwn));
}

/**
 * Removes the access that Google gives a new bucket's project, adds what is missing, and keeps every other grant. This
 * is a single write, so a run that is killed never leaves the bucket without an administrator.
 *
 * @param policy undefined if the bucket is yet to be created.
 * @param admin is only added if the user chose it, or if the bucket would otherwise be left without one.
 */
export function policyActions(
  goal: BackupGoal,
  policy: Policy | undefined,
  admin: string,
  accounts: readonly Grant[],
): Action[] {
  const { bindings = [], etag } = policy ?? {};
  const isOpenToProject =
    !policy ||
    bindings.some(({ role, members }) =>
      members.some(
        (member) => isDefaultGrant(role, member, goal.project) && !member.startsWith("projectOwner:"),
      ),
    );
  const needsAdmin = goal.admin || isOpenToProject || !bindings.some(({ role }) => role === ADMIN_ROLE);
  const missing = [
    ...accounts,
    ...(needsAdmin
      ? [{ role: ADMIN_ROLE, member: admin, purpose: "read backups and manage the bucket" }]
      : []),
  ].filter((grant) => !hasGrant({ bindings }, grant));
  if (!isOpenToProject && missing.length === 0) return [];

  const kept = bindings
    .map((binding) => ({
      ...binding,
      members: binding.members.filter(
        (member) => !(isOpenToProject && isDefaultGrant(binding.role, member, goal.project)),
      ),
    }))
    .filter(({ members }) => members.length > 0);
  const added = missing.map(({ role, member }) => ({ role, members: [member] }));
  const changes = [
    ...(isOpenToProject ? [`remove the access of the Viewers, Editors and Owners of ${goal.project}`] : []),
    ...missing.map(({ member, purpose }) => `let ${member} ${purpose}`),
  ];
  return [
    {
      title: `On gs://${goal.bucket}, ${changes.join("; ")}`,
      // With the etag, Google refuses the write if someone has changed the policy since it was read.
      command: withJsonFile(
        { bindings: [...kept, ...added], etag },
        `gcloud storage buckets set-iam-policy gs://${goal.bucket} "$FILE" --project=${goal.project} --quiet`,
      ),
      // IAM needs up to a minute to learn of a new service account. Waiting does not help with a misspelled user.
      retryOn: /Service account \S+ does not exist/,
    },
  ];
}
