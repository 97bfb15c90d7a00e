import { WRITER_ROLE } from "../../../../core/etcd/backup.ts";
import { type Binding, bindingsIn, hasBinding, type Policy } from "../../../iamPolicy.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../../../preflight/googleErrors.ts";
import { rolesOf } from "../../../preflight/roles.ts";
import { type Holder, STORAGE_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import type { BackupGoal } from "../../goal/backups.ts";
import { type Action, withJsonFile } from "../action.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { type Grant, grantOf } from "../grants.ts";

/** The roles that the table gives a member on the backup bucket. */
export function bucketGrants(situation: Situation, holder: Holder, member: string): Grant[] {
  return rolesOf(holder, roleScopeOf(situation), "backupBucket").map((role) => grantOf(member, role));
}

/** A conditional binding does not count: it may have expired, and backups and restores must work at any time. */
export function hasGrant(policy: Policy, grant: Binding): boolean {
  return hasBinding(policy, grant, { countConditional: false });
}

/** Whether Google made this grant with the bucket, for the project's Viewers, Editors or Owners. */
function isDefaultGrant(role: string, member: string, project: string): boolean {
  const [, named = ""] = /^project(?:Viewer|Editor|Owner):(.*)/.exec(member) ?? [];
  // A policy may name a project by its number. Leaving the bucket open would be worse than closing it to another project.
  return role.startsWith("roles/storage.legacy") && (named === project || /^\d+$/.test(named));
}

/** Whether nobody has been given access to the bucket since it was created. */
export function hasOnlyDefaultGrants(policy: Policy, project: string): boolean {
  return bindingsIn(policy, { countConditional: true }).every(({ role, member }) =>
    isDefaultGrant(role, member, project),
  );
}

/** Whether any service account of this project may add backups. */
export function hasWriterFrom(policy: Policy, project: string): boolean {
  const isOwn = (member: string) => member.endsWith(`@${project}.iam.gserviceaccount.com`);
  // Even a conditional binding shows whose backups the bucket is for.
  return bindingsIn(policy, { countConditional: true }).some(
    ({ role, member }) => role === WRITER_ROLE && isOwn(member),
  );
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
  admin: readonly Grant[],
  others: readonly Grant[],
): Action[] {
  const { bindings = [], etag } = policy ?? {};
  // A conditional binding can leave the bucket open too, and shows that someone has chosen its administrator.
  const existing = bindingsIn({ bindings }, { countConditional: true });
  const isOpenToProject =
    !policy ||
    existing.some(
      ({ role, member }) => isDefaultGrant(role, member, goal.project) && !member.startsWith("projectOwner:"),
    );
  const needsAdmin =
    goal.admin || isOpenToProject || !existing.some(({ role }) => role === STORAGE_ADMIN_ROLE);
  const missing = [...others, ...(needsAdmin ? admin : [])].filter(
    (grant, index, all) =>
      !hasGrant({ bindings }, grant) &&
      index === all.findLastIndex(({ role, member }) => role === grant.role && member === grant.member),
  );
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
  // With the etag, Google refuses the write if someone has changed the policy since it was read.
  const written = { bindings: [...kept, ...added], etag };
  const changes = [
    ...(isOpenToProject
      ? [`remove the default roles of the Viewers, Editors and Owners of ${goal.project}`]
      : []),
    ...missing.map(({ member, why }) => `let ${member} ${why}`),
  ];
  return [
    {
      title: `On gs://${goal.bucket}, ${changes.join("; ")}`,
      command: withJsonFile(
        written,
        `gcloud storage buckets set-iam-policy gs://${goal.bucket} "$FILE" --project=${goal.project} --quiet`,
      ),
      retryOn: ACCOUNT_NOT_PROPAGATED.amongOtherMembers,
    },
  ];
}
