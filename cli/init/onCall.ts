import { bindingsIn, type Policy } from "../iamPolicy.ts";
import { type CheckResult, notChecked, ok } from "../preflight/checkResult.ts";
import { isNotFound } from "../preflight/googleErrors.ts";
import {
  grantCommand,
  type IamResource,
  onBucket,
  onKey,
  onProject,
  onServiceAccount,
  readPolicy,
} from "../preflight/iam.ts";
import { COMPUTE_ADMIN_ROLE, clusterNeeds, TOKEN_CREATOR_ROLE } from "../preflight/needs.ts";
import type { Login } from "../preflight/tools.ts";
import type { Part } from "./action.ts";
import { ADMIN_ROLE } from "./backupPolicy.ts";
import type { Goal } from "./goal.ts";
import { inspectOptionalGrant, type WantedGrant } from "./grant.ts";
import { hasLine } from "./localProject.ts";
import { ACT_AS_ROLE, accountExists } from "./serviceAccounts.ts";
import { STATE_ROLE } from "./stateBucket.ts";
import { KEY_ROLE } from "./stateKey.ts";
import { knownAccountOf, type VmAccount } from "./vmAccount.ts";

// Repairs and restores run from a laptop, so the people on call need every role that `pulumi up` and `restore` need.

const CHECK = "On call";
const PEOPLE = /^(group|user):/;

/** A role that the people on call need. */
type Role = Pick<WantedGrant, "on" | "role" | "createdIn">;

/** What `init` already knows about the stack. */
interface Known {
  readonly login: Login;
  readonly vmAccount: VmAccount;
  /** Whether this run sets up the backup bucket, whose new policy then includes the people on call. */
  readonly setsUpBucket: boolean;
}

/**
 * Returns the member that `--on-call` names. A run that adds a bucket or an account for OS Login also gets the people who
 * are on call already, or they would lose the means to restore or to log in.
 */
export async function peopleOnCall(goal: Goal): Promise<string[]> {
  const { local, settings, onCall, backups, setsUpOsLogin } = goal;
  const mayGetDefaultBucket = settings.deletionProtection && !hasLine(local, "backupBucket");
  const earlier = backups || mayGetDefaultBucket || setsUpOsLogin ? await alreadyOnCall(goal) : [];
  return [...new Set([...(onCall ? [onCall] : []), ...earlier])];
}

/** Their roles are the only record of who is on call. Someone counts only if the bucket's policy trusts them too. */
async function alreadyOnCall(goal: Goal): Promise<string[]> {
  const { project, settings } = goal;
  const account = knownAccountOf(goal);
  if (!account) return [];
  const holders = (on: IamResource, wanted: string) =>
    readPolicy(on).then(
      (policy: Policy): string[] =>
        bindingsIn(policy, { countConditional: false }).flatMap(({ role, member }) =>
          role === wanted && PEOPLE.test(member) ? member : [],
        ),
      (): string[] => [],
    );
  const [mayActAs, mayDeploy, mayRestore] = await Promise.all([
    holders(onServiceAccount(account, project), ACT_AS_ROLE),
    holders(onProject(project), COMPUTE_ADMIN_ROLE),
    settings.backupBucket ? holders(onBucket(settings.backupBucket), ADMIN_ROLE) : undefined,
  ]);
  return mayActAs.filter((member) => mayDeploy.includes(member) && (mayRestore?.includes(member) ?? true));
}

/** Finds the roles that the people on call lack. It prints the commands for those that this login cannot grant. */
export async function inspectOnCall(goal: Goal, people: readonly string[], known: Known): Promise<Part> {
  if (people.length === 0) return {};
  const { onCall, setsUpOsLogin } = goal;
  const roles = await rolesOf(goal, known);
  const forOsLogin = roles.filter(({ role }) => setsUpOsLogin && role === TOKEN_CREATOR_ROLE);
  const parts = await Promise.all(
    people.flatMap((member) =>
      (member === onCall ? roles : forOsLogin).map((role) => inspectRole(known.login, member, role)),
    ),
  );
  const control = `with its roles, ${onCall} has full control of the cluster and its backups, without a review`;
  return {
    actions: parts.flatMap((part) => part.actions ?? []),
    results: [
      ...parts.flatMap((part) => part.results ?? []),
      ...(onCall ? [ok(CHECK, control), ...unknownRoles(goal, onCall, known)] : []),
    ],
  };
}

async function rolesOf(goal: Goal, { vmAccount, setsUpBucket }: Known): Promise<Role[]> {
  const { project, settings, backend } = goal;
  const { osLoginServiceAccount: loginAccount, backupBucket } = settings;
  const account = knownAccountOf(goal);
  const createsLoginAccount = goal.setsUpOsLogin && (await accountExists(loginAccount, project)) === false;
  const isNew = (role: string) =>
    role === ACT_AS_ROLE ? vmAccount.isNew : role === TOKEN_CREATOR_ROLE && createsLoginAccount;
  // Naming the account, even one that the program has created, keeps the roles on accounts off the project.
  const toDeploy = clusterNeeds(project, { ...settings, serviceAccountEmail: account ?? "unknown" })
    .filter(({ role }) => account || role !== ACT_AS_ROLE)
    .map(({ on, role }) => ({ on, role, createdIn: isNew(role) ? project : undefined }));
  const orCreated = async (on: IamResource, role: string): Promise<Role> => {
    const isMissing = await readPolicy(on).then(() => false, isNotFound);
    return { on, role, createdIn: isMissing ? project : undefined };
  };
  const forState =
    "bucket" in backend
      ? await Promise.all([
          orCreated(onBucket(backend.bucket), STATE_ROLE),
          orCreated(onKey(backend.key), KEY_ROLE),
        ])
      : [];
  // A refresh reads the grant that the program has made to the login account.
  const toRefresh =
    account && loginAccount && !vmAccount.email
      ? [{ on: onServiceAccount(account, project), role: "roles/iam.serviceAccountViewer" }]
      : [];
  const toRestore = backupBucket && !setsUpBucket ? [{ on: onBucket(backupBucket), role: ADMIN_ROLE }] : [];
  const all = [...toDeploy, ...toRefresh, ...forState, ...toRestore];
  return [...new Map(all.map((one) => [`${one.role} ${one.on.label}`, one])).values()];
}

function inspectRole(login: Login, member: string, { on, role, createdIn }: Role): Promise<Part> {
  const purpose = `${member} use ${role} on ${on.label}`;
  return inspectOptionalGrant(CHECK, login, { on, role, createdIn, member, purpose });
}

/** The roles on things that `init` cannot find, because they are in a program's code, encrypted, or in another backend. */
function unknownRoles(goal: Goal, member: string, { setsUpBucket }: Known): CheckResult[] {
  const { project, local, backend } = goal;
  const hidesBucket = !local.readsStackFile || local.encryptedSettings.includes("backupBucket");
  return [
    !knownAccountOf(goal) &&
      notChecked(
        CHECK,
        "which account the controllers run as",
        `once it exists, run this with its address:\n${grantCommand(onServiceAccount("EMAIL", project), member, ACT_AS_ROLE)}`,
      ),
    hidesBucket &&
      !setsUpBucket &&
      notChecked(
        CHECK,
        "which bucket has the backups",
        `run this with its name:\n${grantCommand(onBucket("BUCKET"), member, ADMIN_ROLE)}`,
      ),
    !("bucket" in backend) &&
      notChecked(
        CHECK,
        `whether ${member} can use the stack ${backend.name}`,
        "give them access in its backend",
      ),
  ].filter((result) => result !== false);
}
