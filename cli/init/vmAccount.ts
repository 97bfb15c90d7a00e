import { shellQuote } from "../../core/controller/shell";
import { ownAccountId } from "../../core/plan/vmShape";
import { projectOfAccount } from "../../core/serviceAccounts";
import { hasBinding } from "../iamPolicy";
import { type CheckResult, callFailed, notChecked, problem, warning } from "../preflight/checkResult";
import { ACCOUNT_NOT_PROPAGATED } from "../preflight/googleErrors";
import { grantCommand, onProject, onServiceAccount, readPolicy } from "../preflight/iam";
import type { Action, Part } from "./action";
import { revokeCommand } from "./github/accounts";
import { accountOf } from "./github/jobs";
import type { Goal } from "./goal";
import { isSetInFile } from "./localProject";
import { ACCOUNT_ADMIN_ROLE, listAccounts } from "./serviceAccounts";

const CHECK = "The controllers' account";
const ACT_AS = "roles/iam.serviceAccountUser";
/**
 * This description tells an account that `init` has created from one that a stack's state holds, which that stack's
 * `pulumi destroy` would delete. Existing accounts and docs/operate/delete-cluster.md rely on its exact text.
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

/**
 * A new stack with backups gets its controllers' account from `init`. If the first `pulumi up` created it, the
 * account could not be granted its role on the bucket before the first backup.
 */
export async function inspectVmAccount(
  goal: Goal,
  hasResources: boolean,
  hasIamApi: boolean,
): Promise<VmAccount> {
  const { project, local, backups } = goal;
  const [own, inFile] = [ownAccountOf(goal), goal.settings.serviceAccountEmail];
  const isNewWithBackups = !!backups && !hasResources && local.readsStackFile;
  const mayProvide = isNewWithBackups && !isSetInFile(local, "serviceAccountEmail");
  const email = mayProvide ? own : inFile;
  const unchanged = { email: inFile, isNew: false };
  const home = projectOfAccount(email);
  if (!home) return unchanged;
  // `init` looks again once it has enabled the API.
  const accounts = home !== project || hasIamApi ? await listAccounts(home) : [];
  if (accounts instanceof Error) {
    // This result also makes `init` wait for an API that it has only just enabled.
    const fix = `get ${ACCOUNT_ADMIN_ROLE}, so that init can create the account before the first backup`;
    return { ...unchanged, results: mayProvide ? [callFailed(CHECK, accounts, fix)] : [] };
  }
  const found = accounts.find((account) => account.email === email);
  // An interrupted run may have named the account in the stack's file without creating it.
  const isNew = isNewWithBackups && email === own && !found;
  if (!isNew && found?.description !== CREATED_BY_INIT) return unchanged;

  if (!hasResources && email !== own) {
    const detail = `serviceAccountEmail is ${email}, which init created for a cluster with another project or namePrefix. This stack's VMs could write to that cluster's backups`;
    const fix = `remove serviceAccountEmail from Pulumi.${local.stack}.yaml, so that the stack gets an account of its own. Then run init again, with --backup-bucket unless the stack uses the default bucket or none, to let that account add backups`;
    return { ...unchanged, results: [problem(CHECK, detail, fix)] };
  }
  const { actions = [], results = [] } = await inspectLoginGrant(goal, email, isNew);
  return {
    email,
    isNew,
    actions: [...(isNew ? [creation(goal)] : []), ...actions],
    results: [...results, ...(mayProvide ? await checkDeployerRoles(project) : [])],
    settings: mayProvide ? { serviceAccountEmail: email } : {},
  };
}

function creation(goal: Goal): Action {
  const { project, settings } = goal;
  const flags = [
    `--display-name=etcd controllers`,
    `--description=${CREATED_BY_INIT}`,
    `--project=${project}`,
  ];
  return {
    title: `Create the service account ${ownAccountOf(goal)} for the controllers, with no role on the project`,
    command: `gcloud iam service-accounts create ${ownAccountId(settings.namePrefix)} ${flags.map(shellQuote).join(" ")}`,
    needs: {
      on: onProject(project),
      role: ACCOUNT_ADMIN_ROLE,
      permissions: ["iam.serviceAccounts.create"],
      isCertain: true,
    },
  };
}

/** OS Login only admits those who may act as the VM's account, and the program grants that only on an account of its own. */
async function inspectLoginGrant({ project, settings }: Goal, email: string, isNew: boolean): Promise<Part> {
  const loginAccount = settings.osLoginServiceAccount;
  if (!loginAccount) return {};
  const [account, member] = [onServiceAccount(email, project), `serviceAccount:${loginAccount}`];
  const command = grantCommand(account, member, ACT_AS);
  const policy = isNew ? {} : await readPolicy(account).catch(() => undefined);
  if (!policy)
    return {
      results: [
        notChecked(CHECK, `whether ${loginAccount} may act as ${email}`, `if it may not, run:\n${command}`),
      ],
    };
  // An administrator may have added a condition, and `init` must not widen the grant.
  if (hasBinding(policy, { role: ACT_AS, member }, { countConditional: true })) return {};
  const grant: Action = {
    title: `Let ${loginAccount} act as ${email}, which OS Login requires`,
    command,
    needs: {
      on: isNew ? onProject(project) : account,
      role: ACCOUNT_ADMIN_ROLE,
      permissions: ["iam.serviceAccounts.setIamPolicy"],
    },
    retryOn: isNew ? ACCOUNT_NOT_PROPAGATED.justCreated : ACCOUNT_NOT_PROPAGATED.asMember,
  };
  return { actions: [grant] };
}

/**
 * An earlier `init --github` has let `etcd-up` create the controllers' account. `init` does not revoke those roles itself,
 * because the program may create other accounts, and another stack in the project may rely on them.
 */
async function checkDeployerRoles(project: string): Promise<CheckResult[]> {
  const [on, member] = [onProject(project), `serviceAccount:${accountOf("up", project)}`];
  const policy = await readPolicy(on).catch(() => ({}));
  const revocations = [ACCOUNT_ADMIN_ROLE, ACT_AS]
    .filter((role) => hasBinding(policy, { role, member }, { countConditional: false }))
    .map((role) => revokeCommand(on, { role, member }));
  if (revocations.length === 0) return [];
  const detail = `etcd-up can impersonate every service account in ${project}, which this stack no longer needs`;
  const fix = `unless it deploys something else that creates accounts, run this once init has finished, and then repeat init --github:`;
  return [warning(CHECK, detail, [fix, ...revocations].join("\n"))];
}
