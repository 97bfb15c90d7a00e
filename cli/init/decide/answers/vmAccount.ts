import { ownAccountId } from "../../../../core/plan/vmShape.ts";
import { projectOfAccount } from "../../../../core/serviceAccounts.ts";
import { observed } from "../../../preflight/fact.ts";
import type { Facts } from "../../facts/facts.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee } from "../../goal/localProject.ts";
import { neighboursIn } from "../../goal/neighbours.ts";
import type { StackStatus } from "./stackStatus.ts";

/**
 * This description tells an account that `init` has created from one that a stack's state holds, which that stack's
 * `pulumi destroy` would delete. Existing accounts and docs/operate/replace-member.md#delete-the-controllers-account rely on its exact text.
 */
export const CREATED_BY_INIT = "Created by etcd-on-gce init";

/** Which service account the controllers run as, after this run. */
export interface VmAccount {
  /** Undefined if it depends on the program's code, or on an encrypted setting. */
  readonly address: string | undefined;
  /** Whether `serviceAccountEmail` names it. Otherwise the program creates it. */
  readonly isNamed: boolean;
  /** Whether it is this run that puts it in `serviceAccountEmail`. */
  readonly isToBeNamed?: boolean;
  /** Whether `init` creates it for this stack, in this run or an earlier one. */
  readonly isFromInit?: boolean;
  /** Whether this run creates it. */
  readonly isNew?: boolean;
  /** Why the stack does not get its own account from `init`, although it should. */
  readonly obstacle?:
    | { readonly kind: "unlisted"; readonly reason: string }
    | { readonly kind: "copied" }
    | { readonly kind: "taken"; readonly stack: string };
}

/** The address of the account that the program creates if `serviceAccountEmail` is not set. */
export function ownAccountOf({ project, settings }: Goal): string {
  return `${ownAccountId(settings.namePrefix)}@${project}.iam.gserviceaccount.com`;
}

/** {@link VmAccount.address}, which no fact changes. */
export function vmAddressOf(goal: Goal): string | undefined {
  const { local, settings } = goal;
  return (
    settings.serviceAccountEmail ||
    (canSee(local, "serviceAccountEmail", "namePrefix") ? ownAccountOf(goal) : undefined)
  );
}

/** Another stack in the project with the same `namePrefix`, unless this stack's file says which account to use. */
export function namesakeOf({ local, project, settings }: Goal): string | undefined {
  if (settings.serviceAccountEmail || !canSee(local, "serviceAccountEmail", "namePrefix")) return undefined;
  return neighboursIn(local, project).find(
    ({ files }) =>
      files && canSee(files, "namePrefix") && (files.settings.namePrefix ?? "") === settings.namePrefix,
  )?.stack;
}

/**
 * A new stack with backups, alerts or people on call gets its controllers' account from `init`. If the first `pulumi up` created
 * it, no role could be granted to it, or on it, before that run.
 *
 * @param hasGrants whether this run has such a role to grant.
 */
export function vmAccountOf(
  goal: Goal,
  { hasResources }: StackStatus,
  { accounts }: Pick<Facts, "accounts">,
  hasGrants: boolean,
): VmAccount {
  const address = vmAddressOf(goal);
  const asInFile = { address, isNamed: !!goal.settings.serviceAccountEmail };
  const namesake = hasResources ? undefined : namesakeOf(goal);
  const inProject = namesake ? observed(accounts[goal.project], "The list of accounts") : undefined;
  if (inProject?.state === "unreadable")
    return { ...asInFile, obstacle: { kind: "unlisted", reason: inProject.reason } };
  if (namesake && inProject?.value?.some(({ email }) => email === address))
    return { ...asInFile, obstacle: { kind: "taken", stack: namesake } };
  const isNeededEarly = hasGrants && !hasResources && !!address;
  const isToBeNamed = isNeededEarly && !asInFile.isNamed;
  const home = address && (isToBeNamed || asInFile.isNamed) && projectOfAccount(address);
  if (!home) return asInFile;
  const listed = observed(accounts[home], `The list of accounts in ${home}`);
  if (listed.state !== "known")
    return isToBeNamed ? { ...asInFile, obstacle: { kind: "unlisted", reason: listed.reason } } : asInFile;

  const found = listed.value.find(({ email }) => email === address);
  const isOwn = address === ownAccountOf(goal);
  // An interrupted run may have named the account in the stack's file without creating it.
  const isNew = isNeededEarly && isOwn && !found;
  if (!isNew && found?.description !== CREATED_BY_INIT) return asInFile;
  if (!hasResources && !isOwn) return { ...asInFile, obstacle: { kind: "copied" } };
  return { address, isNamed: true, isToBeNamed, isFromInit: true, isNew };
}
