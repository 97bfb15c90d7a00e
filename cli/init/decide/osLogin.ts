import { type CheckResult, callFailed, problem, warning } from "../../preflight/checkResult.ts";
import { ACCOUNT_ADMIN_ROLE, grantCommand, onProject, onServiceAccount } from "../../preflight/iam.ts";
import { rolesOf } from "../../preflight/roles.ts";
import { accountOf } from "../goal/jobs.ts";
import { isCreatedNow } from "./answers/missingResources.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { accessTo, type Grant, grantAction, grantOf, isGranted, planGrant } from "./grants.ts";
import { policyOf } from "./iamFacts.ts";
import { joined, lookUpFailed, type Part } from "./part.ts";
import { accountExists, createAccount } from "./serviceAccounts.ts";

const CHECK = "OS Login";

/** Checks `osLoginServiceAccount` and its role. With `--os-login`, it returns actions for what is missing instead. */
export function planOsLogin(situation: Situation): Part {
  const { project, local, settings, github, access, isInWorkflows } = situation;
  const email = settings.osLoginServiceAccount;
  if (!email) return {};
  const scope = roleScopeOf(situation);
  const missing = rolesOf("loginAccount", scope, "project")
    .map((role) => grantOf(`serviceAccount:${email}`, role))
    .filter((grant) => !isGranted(situation, grant));
  if (!situation.setsUpOsLogin) return { results: checkLoginAccount(situation, email, missing) };

  const account = onServiceAccount(email, project);
  const isNew = isCreatedNow(situation, account);
  const policy = policyOf(situation.facts, account);
  if (isNew && policy.state === "unreadable")
    return { results: [lookUpFailed(CHECK, policy.reason, ACCOUNT_ADMIN_ROLE)] };
  const { member } = access;
  const forCaller = rolesOf("deployer", scope, "loginAccount").flatMap((need) => {
    if (!member || (!isNew && accessTo(situation, need).mayUse)) return [];
    return { ...grantAction(situation, grantOf(member, need)), grants: need.role };
  });
  // With `--github`, that part makes the grant, because it may have to create `etcd-up` first.
  const hasWorkflows = !github && (accountExists(situation, accountOf("up", project)) ?? isInWorkflows);
  const { actions = [], results = [] } = hasWorkflows ? letWorkflowsLogIn(situation) : {};
  return {
    results,
    settings: local.settings.osLoginServiceAccount ? {} : { osLoginServiceAccount: email },
    actions: [
      ...(isNew ? [createAccount(email, "with which Pulumi logs in to the controllers")] : []),
      ...missing.map((grant) => grantAction(situation, grant)),
      ...forCaller,
      ...actions,
    ],
  };
}

/** Lets `etcd-up` use the login account, as every `pulumi up` must. Whichever of `--github` and `--os-login` comes last does. */
export function letWorkflowsLogIn(situation: Situation): Part {
  const email = accountOf("up", situation.project);
  const roles = rolesOf("up", roleScopeOf(situation), "loginAccount");
  return joined(roles.map((role) => planGrant(CHECK, situation, grantOf(`serviceAccount:${email}`, role))));
}

function checkLoginAccount(situation: Situation, email: string, missing: readonly Grant[]): CheckResult[] {
  if (accountExists(situation, email) === false)
    return [problem(CHECK, `${email} does not exist`, "add --os-login to create it")];
  const policy = policyOf(situation.facts, onProject(situation.project));
  if (policy.state !== "known") return [callFailed(CHECK, policy.reason)];
  return missing.map(({ on, member, role }) => {
    const fix = `unless it has the role from a group or a folder, add --os-login, or ask an administrator to run:\n${grantCommand(on, member, role)}`;
    return warning(CHECK, `${email} lacks ${role} on the project`, fix);
  });
}
