import { hasBinding } from "../../iamPolicy.ts";
import { type CheckResult, problem, warning } from "../../preflight/checkResult.ts";
import { ACCOUNT_ADMIN_ROLE, onProject, revokeCommand } from "../../preflight/iam.ts";
import { rolesOf } from "../../preflight/roles.ts";
import { accountOf } from "../goal/jobs.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { CREATED_BY_INIT } from "./answers/vmAccount.ts";
import { grantOf, planGrant } from "./grants.ts";
import { policyOf } from "./iamFacts.ts";
import { type Joined, joined, lookUpFailed, type Part } from "./part.ts";
import { createAccount } from "./serviceAccounts.ts";

const CHECK = "The controllers' account";

/** Creates the controllers' account, and names it in the stack's file, if {@link vmAccountOf} has decided so. */
export function planVmAccount(situation: Situation): Part {
  const { local, vmAccount } = situation;
  const { address = "", isNew, isFromInit, isToBeNamed, obstacle } = vmAccount;
  if (obstacle?.kind === "unlisted")
    return { results: [lookUpFailed(CHECK, obstacle.reason, ACCOUNT_ADMIN_ROLE)] };
  if (obstacle?.kind === "copied") {
    const detail = `serviceAccountEmail is ${address}, which init created for a cluster with another project or namePrefix. This stack's VMs could write to that cluster's backups`;
    const fix = `remove serviceAccountEmail from Pulumi.${local.stack}.yaml, so that the stack gets an account of its own. Then run init again, with --backup-bucket unless the stack uses the default bucket or none, to let that account add backups`;
    return { results: [problem(CHECK, detail, fix)] };
  }
  if (obstacle?.kind === "taken") {
    const detail = `the stack ${obstacle.stack} has the same project and namePrefix, so the two would share ${address}, their alerts and their people on call`;
    const fix = `set another namePrefix in Pulumi.${local.stack}.yaml. If ${obstacle.stack} is gone for good, delete its files`;
    return { results: [problem(CHECK, detail, fix)] };
  }
  if (!isFromInit) return {};
  const names = { displayName: "etcd controllers", description: CREATED_BY_INIT };
  const { actions, results } = letLoginAccountIn(situation);
  return {
    actions: [...(isNew ? [createAccount(address, "for the controllers", names)] : []), ...actions],
    results: [...results, ...(isToBeNamed ? checkDeployerRoles(situation) : [])],
    settings: isToBeNamed ? { serviceAccountEmail: address } : {},
  };
}

/** OS Login only admits those who may act as the VM's account, and the program grants that only on an account of its own. */
function letLoginAccountIn(situation: Situation): Joined {
  const email = situation.settings.osLoginServiceAccount;
  const roles = email ? rolesOf("loginAccount", roleScopeOf(situation), "vmAccount") : [];
  return joined(roles.map((role) => planGrant(CHECK, situation, grantOf(`serviceAccount:${email}`, role))));
}

/**
 * An earlier `init --github` has let `etcd-up` create the controllers' account. `init` does not revoke those roles itself,
 * because the program may create other accounts, and another stack in the project may rely on them.
 */
function checkDeployerRoles(situation: Situation): CheckResult[] {
  const { project, facts } = situation;
  const [on, member] = [onProject(project), `serviceAccount:${accountOf("up", project)}`];
  const policy = policyOf(facts, on).value ?? {};
  const projectRoles = (isAccountNamed: boolean) =>
    rolesOf("up", { ...roleScopeOf(situation), isAccountNamed }, "project").map(({ role }) => role);
  const revocations = [...new Set(projectRoles(false)).difference(new Set(projectRoles(true)))]
    .filter((role) => hasBinding(policy, { role, member }, { countConditional: false }))
    .map((role) => revokeCommand(on, { role, member }));
  if (revocations.length === 0) return [];
  const detail = `etcd-up can impersonate every service account in ${project}, which this stack no longer needs`;
  const fix = `unless it deploys something else that creates accounts, run this once init has finished, and then repeat init --github:`;
  return [warning(CHECK, detail, [fix, ...revocations].join("\n"))];
}
