import { shellQuote } from "../../../core/controller/shell.ts";
import { toolCommand } from "../../../core/toolCommand.ts";
import { type CheckResult, notChecked, ok, warning } from "../../preflight/checkResult.ts";
import { grantCommand } from "../../preflight/iam.ts";
import { type Role, rolesOf } from "../../preflight/roles.ts";
import type { Place } from "../../preflight/roleTable.ts";
import { canSee } from "../goal/localProject.ts";
import { isCreatedNow } from "./answers/missingResources.ts";
import { othersOnCall } from "./answers/peopleOnCall.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { forPeople, planOptionalGrant } from "./grants.ts";
import { checkOthersOnCall } from "./othersOnCall.ts";
import { joined, type Part } from "./part.ts";

const CHECK = "On call";

/** Grants the roles that the people on call lack. It prints the commands for those that this login cannot grant. */
export function planOnCall(situation: Situation): Part {
  const { onCall, setsUpOsLogin, backupChoice, hasResources, vmAccount, local } = situation;
  const { members: others } = othersOnCall(situation);
  // The alerts' part grants its own roles, and a bucket that this run sets up gets them with its new policy.
  const isInNewPolicy = ({ place }: Role) => place === "backupBucket" && !!backupChoice.bucket;
  const roles = rolesOf("onCall", roleScopeOf(situation)).filter(
    (role) => !role.isForAlerts && !isInNewPolicy(role),
  );
  const isOnNewAccount = ({ place }: Role) =>
    place === "loginAccount"
      ? setsUpOsLogin
      : place === "vmAccount" && !hasResources && !!vmAccount.isFromInit;
  const isGrantedNow = (role: Role) => isInNewPolicy(role) || isOnNewAccount(role);
  const grant = (members: readonly string[], some: readonly Role[]) =>
    members.flatMap((member) =>
      some.map((role) => planOptionalGrant(CHECK, situation, forPeople(member, role))),
    );
  const { actions, results } = joined([
    ...grant(onCall ?? [], roles),
    ...grant(others, roles.filter(isOnNewAccount)),
  ]);
  if (!onCall) {
    // The program is about to create the controllers' account again, and they need a role on it.
    const isLate = others.length > 0 && !hasResources && !vmAccount.isNamed;
    const again = toolCommand(`init --project ${situation.project}${onCallFlags(others)}`, {
      stack: local.stack,
    });
    const doubts = checkDoubt(situation, isGrantedNow);
    return { actions, results: [...results, ...doubts], afterUp: isLate ? [again] : [] };
  }
  const forNamed = onCall.flatMap((member) => [
    ok(CHECK, `with its roles, ${member} has full control of the cluster and its backups, without a review`),
    ...unknownRoles(situation, member),
  ]);
  const forOthers = checkOthersOnCall(situation, isGrantedNow);
  return { actions, results: [...results, ...forNamed, ...forOthers] };
}

/** Warns if the stack gets a new bucket or account, on which someone who is on call may be left without a role. */
function checkDoubt(situation: Situation, isGrantedNow: (role: Role) => boolean): CheckResult[] {
  const { settings, backupChoice } = situation;
  const { doubt } = othersOnCall(situation);
  const isNew = ({ place, on }: Role) =>
    isCreatedNow(situation, on) ||
    (place === "backupBucket" && backupChoice.bucket?.bucket !== settings.backupBucket);
  const roles = rolesOf("onCall", roleScopeOf(situation)).filter((role) => isGrantedNow(role) && isNew(role));
  if (!doubt || roles.length === 0) return [];
  const labels = [...new Set(roles.map(({ on }) => on.label))].join(" and ");
  const fix = `if anyone is on call, name them with --on-call, or they may get no role on ${labels}`;
  return [warning(CHECK, `init cannot tell who is on call, because ${doubt}`, fix)];
}

/** The flags that name these people, each after a space. */
export function onCallFlags(members: readonly string[] = []): string {
  return members.map((member) => ` --on-call ${shellQuote(member)}`).join("");
}

/** The roles on things that `init` cannot find, because they are in a program's code, encrypted, or in another backend. */
function unknownRoles(situation: Situation, member: string): CheckResult[] {
  const { local, backend, vmAccount, backupChoice } = situation;
  const placeholders = {
    ...roleScopeOf(situation),
    vmAccount: "EMAIL",
    isAccountNamed: true,
    backupBucket: "BUCKET",
  };
  const commandsOn = (place: Place) =>
    rolesOf("onCall", placeholders, place)
      .map(({ on, role }) => grantCommand(on, member, role))
      .join("\n");
  return [
    !vmAccount.address &&
      notChecked(
        CHECK,
        "which account the controllers run as",
        `once it exists, run this with its address:\n${commandsOn("vmAccount")}`,
      ),
    !canSee(local, "backupBucket") &&
      !backupChoice.bucket &&
      notChecked(
        CHECK,
        "which bucket has the backups",
        `run this with its name:\n${commandsOn("backupBucket")}`,
      ),
    !("bucket" in backend) &&
      notChecked(
        CHECK,
        `whether ${member} can use the stack ${backend.name}`,
        "give them access in its backend",
      ),
  ].filter((result) => result !== false);
}
