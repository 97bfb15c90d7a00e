import { bindingsIn, hasBinding } from "../../../iamPolicy.ts";
import { type IamResource, onBucket, onProject, onServiceAccount } from "../../../preflight/iam.ts";
import {
  ACT_AS_ROLE,
  COMPUTE_ADMIN_ROLE,
  SNOOZE_ROLE,
  STATE_WRITER_ROLE,
  STORAGE_ADMIN_ROLE,
} from "../../../preflight/roleTable.ts";
import { hasLine } from "../../goal/localProject.ts";
import { isRecordedByAnother, neighboursIn } from "../../goal/neighbours.ts";
import { policyOf } from "../iamFacts.ts";
import type { Situation } from "./situation.ts";

// Their roles are the only record of who is on call. A role on the project may be for any of its stacks, so someone counts
// only if a resource of this stack's own trusts them too.

const PEOPLE = /^(group|user):/;
/** Anyone with one of these on the project needs no role on an account. */
const ACT_AS_ANY = [ACT_AS_ROLE, "roles/editor", "roles/owner"];

/** The people who were on call before this run. */
export interface EarlierPeople {
  readonly members: readonly string[];
  /** Why there may be others. */
  readonly doubt?: string | undefined;
}

/** Who is on call: those that `--on-call` names, and then those who are on call already, if this run concerns them. */
export function peopleOnCall(situation: Situation): string[] {
  return [...(situation.onCall ?? []), ...othersOnCall(situation).members];
}

/** Those who are on call already, and whom `--on-call` does not name. */
export function othersOnCall(situation: Situation): EarlierPeople {
  if (!looksForPeopleOnCall(situation)) return { members: [] };
  const { members, doubt } = alreadyOnCall(situation);
  return { members: members.filter((member) => !isNamedOnCall(situation, member)), doubt };
}

/** The resources whose policies {@link othersOnCall} reads. */
export function recordsOfPeopleOnCall(situation: Situation): IamResource[] {
  return looksForPeopleOnCall(situation) ? Object.values(recordsOf(situation)).filter((on) => !!on) : [];
}

/** Google may spell an address differently from the user. */
export function isSameMember(one: string, other: string | undefined): boolean {
  return one.toLowerCase() === other?.toLowerCase();
}

function isNamedOnCall({ onCall = [] }: Situation, member: string): boolean {
  return onCall.some((named) => isSameMember(named, member));
}

/** A new bucket, account or policy must not leave them out. A stack that has never been created inherits nobody. */
function looksForPeopleOnCall(situation: Situation): boolean {
  const { local, onCall, backups, backupChoice, setsUpOsLogin, alerts, isCreated, hasResources } = situation;
  if (!isCreated && !local.secretsProvider) return false;
  const addsBucket = !!backups || (!!backupChoice.bucket && !hasLine(local, "backupBucket"));
  return !!onCall || addsBucket || setsUpOsLogin || alerts === "on" || !hasResources;
}

function recordsOf(situation: Situation) {
  const { project, local, settings, backend, vmAccount, hasResources } = situation;
  const { address, isNamed } = vmAccount;
  const hasOwnBucket =
    "bucket" in backend && !isRecordedByAnother(local, project, { bucket: backend.bucket });
  // An account that the program creates is gone after `pulumi destroy`, with its policy.
  const mayHaveAccount = hasResources || isNamed;
  return {
    project: onProject(project),
    account: address && mayHaveAccount ? onServiceAccount(address, project) : undefined,
    backups: settings.backupBucket ? onBucket(settings.backupBucket) : undefined,
    state:
      hasOwnBucket && (!hasResources || !address || isAccountShared(situation))
        ? onBucket(backend.bucket)
        : undefined,
  };
}

function isAccountShared({ local, project, vmAccount }: Situation): boolean {
  return neighboursIn(local, project).some(
    ({ files }) => !!vmAccount.address && files?.settings.serviceAccountEmail === vmAccount.address,
  );
}

function alreadyOnCall(situation: Situation): EarlierPeople {
  const { facts, vmAccount, hasResources } = situation;
  const records = recordsOf(situation);
  const { project, account, state } = records;
  // A deleted bucket has taken its policy with it, which says nothing about who is on call.
  const isGone = records.backups && policyOf(facts, records.backups).state === "absent";
  const backups = isGone ? undefined : records.backups;
  const has = (member: string, role: string, on: IamResource | undefined) =>
    !!on && hasBinding(policyOf(facts, on).value ?? {}, { role, member }, { countConditional: false });
  const [unread] = Object.values(records).flatMap((on) => {
    const policy = on && policyOf(facts, on);
    return policy?.state === "unreadable"
      ? `the policy of ${on?.label} could not be read: ${policy.reason}`
      : [];
  });
  const inProject = policyOf(facts, project).value;
  if (!inProject) return { members: [], doubt: unread };

  const candidates = bindingsIn(inProject, { countConditional: false }).flatMap(({ role, member }) =>
    role === COMPUTE_ADMIN_ROLE && PEOPLE.test(member) ? member : [],
  );
  const mayAct = (member: string) => has(member, ACT_AS_ROLE, account);
  const hasBucket = (member: string) =>
    backups ? has(member, STORAGE_ADMIN_ROLE, backups) : has(member, STATE_WRITER_ROLE, state);
  // A stack that starts over may get a new account, on which nobody has a role yet.
  const mayHaveLostAccount =
    !hasResources && !!vmAccount.address && (vmAccount.isFromInit || !vmAccount.isNamed);
  const members = [...new Set(candidates)].filter((member) =>
    mayAct(member)
      ? hasBucket(member) || (!backups && !isAccountShared(situation))
      : mayHaveLostAccount && hasBucket(member) && !ACT_AS_ANY.some((role) => has(member, role, project)),
  );

  const rest = candidates.filter((member) => !members.includes(member) && !isNamedOnCall(situation, member));
  // A role on a shared account may be for the other stack.
  const hasOwnRole = (member: string) => hasBucket(member) || (mayAct(member) && !isAccountShared(situation));
  const partly = rest.find((member) => has(member, SNOOZE_ROLE, project) && hasOwnRole(member));
  if (partly) return { members, doubt: `${partly} has only some of the roles of the people on call` };
  return { members, doubt: rest.length > 0 ? unread : undefined };
}
