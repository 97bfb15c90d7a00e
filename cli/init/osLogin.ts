import { projectOfAccount } from "../../core/serviceAccounts.ts";
import { hasBinding } from "../iamPolicy.ts";
import { callFailed, problem, warning } from "../preflight/checkResult.ts";
import { grantCommand, onProject, onServiceAccount, readPolicy } from "../preflight/iam.ts";
import { IMPERSONATE, LOGIN_ROLE, TOKEN_CREATOR_ROLE } from "../preflight/needs.ts";
import type { Login } from "../preflight/tools.ts";
import { type Action, type Part, permissionsOn } from "./action.ts";
import { accountOf } from "./github/jobs.ts";
import { inspectLoginAccount } from "./github/loginAccount.ts";
import type { Goal } from "./goal.ts";
import { grantAction } from "./grant.ts";
import { accountExists, createAccount } from "./serviceAccounts.ts";

const CHECK = "OS Login";

/** Checks `osLoginServiceAccount` and its role. With `--os-login`, it returns actions for what is missing instead. */
export async function inspectOsLogin(goal: Goal, login: Login): Promise<Part> {
  const { project, setsUpOsLogin } = goal;
  const email = goal.settings.osLoginServiceAccount;
  if (!email) return {};
  const [member, on] = [`serviceAccount:${email}`, onProject(project)];
  const [exists, mayLogIn] = await Promise.all([
    accountExists(email, project),
    readPolicy(on).then(
      // An administrator may have limited the role to some VMs, and `init` must not widen it.
      (policy) => hasBinding(policy, { role: LOGIN_ROLE, member }, { countConditional: true }),
      (error: Error) => error,
    ),
  ]);
  const grantLogin = grantCommand(on, member, LOGIN_ROLE);
  if (!setsUpOsLogin) {
    const fix = `unless it has the role from a group or a folder, add --os-login, or ask an administrator to run:\n${grantLogin}`;
    if (exists === false)
      return { results: [problem(CHECK, `${email} does not exist`, "add --os-login to create it")] };
    if (mayLogIn instanceof Error) return { results: [callFailed(CHECK, mayLogIn)] };
    return mayLogIn ? {} : { results: [warning(CHECK, `${email} lacks ${LOGIN_ROLE} on the project`, fix)] };
  }

  const isNew = !exists && projectOfAccount(email) === project;
  const account = onServiceAccount(email, project);
  const impersonate = { on: account, role: TOKEN_CREATOR_ROLE, permissions: [IMPERSONATE] };
  const mayImpersonate = !isNew && (await permissionsOn(login, impersonate, [])).mayUse;
  const actions: (Action | false)[] = [
    isNew && createAccount(email, "with which Pulumi logs in to the controllers"),
    mayLogIn !== true &&
      grantAction({
        on,
        member,
        role: LOGIN_ROLE,
        purpose: `${email} log in as root to every VM of the project that uses OS Login`,
      }),
    login.member !== undefined &&
      !mayImpersonate && {
        ...grantAction({
          on: account,
          member: login.member,
          role: TOKEN_CREATOR_ROLE,
          purpose: `${login.member} impersonate ${email}`,
          createdIn: isNew ? project : undefined,
        }),
        grants: TOKEN_CREATOR_ROLE,
      },
  ];
  // With `--github`, that part makes the grant, because it may have to create `etcd-up` first.
  const hasDeployer = !goal.github && (await accountExists(accountOf("up", project), project));
  const deployer = hasDeployer ? await inspectLoginAccount(email, project) : {};
  return {
    ...deployer,
    settings: goal.local.settings.osLoginServiceAccount ? {} : { osLoginServiceAccount: email },
    actions: [...actions.filter((action) => action !== false), ...(deployer.actions ?? [])],
  };
}
