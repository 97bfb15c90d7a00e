import { ownAccountId } from "../../core/plan/vmShape.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import { hasBinding } from "../iamPolicy.ts";
import { type CheckResult, callFailed, problem, warning } from "../preflight/checkResult.ts";
import {
  ACCOUNT_ADMIN_ROLE,
  onProject,
  onServiceAccount,
  readPolicy,
  revokeCommand,
} from "../preflight/iam.ts";
import type { Part } from "./action.ts";
import { accountOf } from "./github/jobs.ts";
import type { Goal } from "./goal.ts";
import { inspectGrant } from "./grant.ts";
import { isSetInFile } from "./localProject.ts";
import { ACT_AS_ROLE, createAccount, listAccounts } from "./serviceAccounts.ts";

const CHECK = "The controllers' account";
/** These settings decide which account the controllers run as, and who must be able to act as it. */
export const ACCOUNT_SETTINGS = ["serviceAccountEmail", "namePrefix", "osLoginServiceAccount"];
/**
 * This description tells an account that `init` has created from one that a stack's state holds, which that stack's
 * `pulumi destroy` would delete. Existing accounts and docs/operate/replace-member.md#delete-the-controllers-account rely on its exact text.
 */
export const CREATED_BY_INIT = "Created by etcd-on-gce init";

/** The service account that the controllers run as. */
export interface VmAccount extends Part {
  /** The setting `serviceAccountEmail` after this run. Empty if the program creates the account. */
  readonly email: string;
  /** Whether this run creates the account, so that it cannot be looked up yet. */
  readonly isNew: boolean;
}

/** The address of the account that the program creates if `serviceAccountEmail` is not set. */
export function ownAccountOf({ project, settings }: Goal): string {
  return `${ownAccountId(settings.namePrefix)}@${project}.iam.gserviceaccount.com`;
}

/** The account that the controllers run as. Undefined if that depends on the program's code, or on an encrypted setting. */
export function knownAccountOf(goal: Goal): string | undefined {
  const { local, settings } = goal;
  const isHidden =
    !local.readsStackFile ||
    ["serviceAccountEmail", "namePrefix"].some((name) => local.encryptedSettings.includes(name));
  return settings.serviceAccountEmail || (isHidden ? undefined : ownAccountOf(goal));
}

/**
 * A new stack with backups, alerts or people on call gets its controllers' account from `init`. If the first `pulumi up` created
 * it, no role could be granted to it, or on it, before that run.
 */
export async function inspectVmAccount(
  goal: Goal,
  hasResources: boolean,
  hasAlerts: boolean,
): Promise<VmAccount> {
  const { project, local, backups, onCall } = goal;
  const [own, inFile] = [ownAccountOf(goal), goal.settings.serviceAccountEmail];
  const isNeededEarly = !!(backups || onCall || hasAlerts) && !hasResources && !!knownAccountOf(goal);
  const mayProvide = isNeededEarly && !isSetInFile(local, "serviceAccountEmail");
  const email = mayProvide ? own : inFile;
  const unchanged = { email: inFile, isNew: false };
  const home = projectOfAccount(email);
  if (!home) return unchanged;
  const accounts = await listAccounts(home);
  if (accounts instanceof Error) {
    // This result also makes `init` wait for an API that it has only just enabled.
    const fix = `get ${ACCOUNT_ADMIN_ROLE}, so that init can create the account before the first \`pulumi up\``;
    return { ...unchanged, results: mayProvide ? [callFailed(CHECK, accounts, fix)] : [] };
  }
  const found = accounts.find((account) => account.email === email);
  // An interrupted run may have named the account in the stack's file without creating it.
  const isNew = isNeededEarly && email === own && !found;
  if (!isNew && found?.description !== CREATED_BY_INIT) return unchanged;

  if (!hasResources && email !== own) {
    const detail = `serviceAccountEmail is ${email}, which init created for a cluster with another project or namePrefix. This stack's VMs could write to that cluster's backups`;
    const fix = `remove serviceAccountEmail from Pulumi.${local.stack}.yaml, so that the stack gets an account of its own. Then run init again, with --backup-bucket unless the stack uses the default bucket or none, to let that account add backups`;
    return { ...unchanged, results: [problem(CHECK, detail, fix)] };
  }
  const flags = ["--display-name=etcd controllers", `--description=${CREATED_BY_INIT}`];
  const creation = createAccount(own, "for the controllers", ...flags);
  const { actions = [], results = [] } = await inspectLoginGrant(goal, email, isNew);
  return {
    email,
    isNew,
    actions: [...(isNew ? [creation] : []), ...actions],
    results: [...results, ...(mayProvide ? await checkDeployerRoles(project) : [])],
    settings: mayProvide ? { serviceAccountEmail: email } : {},
  };
}

/** OS Login only admits those who may act as the VM's account, and the program grants that only on an account of its own. */
async function inspectLoginGrant({ project, settings }: Goal, email: string, isNew: boolean): Promise<Part> {
  const loginAccount = settings.osLoginServiceAccount;
  if (!loginAccount) return {};
  return inspectGrant(CHECK, {
    on: onServiceAccount(email, project),
    member: `serviceAccount:${loginAccount}`,
    role: ACT_AS_ROLE,
    purpose: `${loginAccount} act as ${email}, which OS Login requires`,
    createdIn: isNew ? project : undefined,
  });
}

/**
 * An earlier `init --github` has let `etcd-up` create the controllers' account. `init` does not revoke those roles itself,
 * because the program may create other accounts, and another stack in the project may rely on them.
 */
async function checkDeployerRoles(project: string): Promise<CheckResult[]> {
  const [on, member] = [onProject(project), `serviceAccount:${accountOf("up", project)}`];
  const policy = await readPolicy(on).catch(() => ({}));
  const revocations = [ACCOUNT_ADMIN_ROLE, ACT_AS_ROLE]
    .filter((role) => hasBinding(policy, { role, member }, { countConditional: false }))
    .map((role) => revokeCommand(on, { role, member }));
  if (revocations.length === 0) return [];
  const detail = `etcd-up can impersonate every service account in ${project}, which this stack no longer needs`;
  const fix = `unless it deploys something else that creates accounts, run this once init has finished, and then repeat init --github:`;
  return [warning(CHECK, detail, [fix, ...revocations].join("\n"))];
}
