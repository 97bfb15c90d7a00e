import { type Binding, bindingsIn } from "../../../iamPolicy.ts";
import { type CheckResult, problem } from "../../../preflight/checkResult.ts";
import { type IamResource, onProject, onServiceAccount, revokeCommand } from "../../../preflight/iam.ts";
import { TOKEN_CREATOR_ROLE } from "../../../preflight/roleTable.ts";
import type { Facts } from "../../facts/facts.ts";
import { accountOf, environmentOf, JOBS, type Job } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import type { Situation } from "../answers/situation.ts";
import { grantAction } from "../grants.ts";
import { policyOf } from "../iamFacts.ts";
import { accountExists, createAccount } from "../serviceAccounts.ts";

export const GRANTS = "Grants";
const LOG_IN_ROLE = "roles/iam.workloadIdentityUser";
const POOL_MEMBER = /^principal(Set)?:\/\/.*\/workloadIdentityPools\//;

/** A job's service account, and the grant that lets the job become it. */
export interface Account {
  readonly job: Job;
  /** Undefined if the account exists. */
  readonly create: Action | undefined;
  /** Undefined if the grant exists. */
  readonly grant: Action | undefined;
  /** The command that removes the grant. */
  readonly revoke: string;
  /** A problem for everyone else who can become the account through a pool. */
  readonly strangers: readonly CheckResult[];
}

/** Looks at all three accounts, because a grant works even if no workflow on `main` uses it. */
export function planAccounts(situation: Situation, pool: string): Account[] {
  return JOBS.map((job) => planAccount(situation, pool, job));
}

function planAccount(situation: Situation, pool: string, job: Job): Account {
  const { project, local, facts } = situation;
  const account = onServiceAccount(accountOf(job, project), project);
  const exists = accountExists(situation, accountOf(job, project));
  const environment = environmentOf(job, local.stack);
  const inPool = `principalSet://iam.googleapis.com/${pool}`;
  const own = { role: LOG_IN_ROLE, member: `${inPool}/attribute.environment/${environment}` };
  const isOwn = ({ role, member }: Binding) => role === own.role && member === own.member;
  const bindings = bindingsOn(facts, account);
  const create = {
    ...createAccount(accountOf(job, project), "for the workflows"),
    uses: [
      {
        constraint: "iam.disableServiceAccountCreation",
        forbids: "the workflows' service accounts",
        fix: "ask for an exception for this project",
      },
    ],
  };
  const title = `Let jobs in the environment ${environment} log in as etcd-${job}`;
  const grant = { ...grantAction(situation, { on: account, ...own, why: "log in" }, true), title };
  return {
    job,
    create: exists ? undefined : create,
    grant: bindings.some(isOwn) ? undefined : grant,
    revoke: revokeCommand(account, own),
    strangers: bindings
      .filter((one) => !isOwn(one))
      .filter(({ role, member }) => role === LOG_IN_ROLE || POOL_MEMBER.test(member))
      .map((one) => stranger(account, one)),
  };
}

/** The audit must see every grant that could let a job in, and `init` must not widen one that has been restricted. */
export function bindingsOn(facts: Facts, on: IamResource): Binding[] {
  return bindingsIn(policyOf(facts, on).value ?? {}, { countConditional: true });
}

/** The accounts inherit the project's policy. */
export function strangersInProject(project: string, bindings: readonly Binding[]): CheckResult[] {
  return bindings
    .filter(
      ({ role, member }) => role === LOG_IN_ROLE || (role === TOKEN_CREATOR_ROLE && POOL_MEMBER.test(member)),
    )
    .map((one) => stranger(onProject(project), one));
}

function stranger(on: IamResource, binding: Binding): CheckResult {
  const detail = `${binding.member} has ${binding.role} on ${on.label}, which init cannot show to be protected`;
  return problem(GRANTS, detail, `remove it:\n${revokeCommand(on, binding)}`);
}
