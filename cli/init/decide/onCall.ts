import { type CheckResult, notChecked, ok } from "../../preflight/checkResult.ts";
import { grantCommand } from "../../preflight/iam.ts";
import { rolesOf } from "../../preflight/roles.ts";
import type { Place } from "../../preflight/roleTable.ts";
import { canSee } from "../goal/localProject.ts";
import { peopleOnCall } from "./answers/peopleOnCall.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { forPeople, planOptionalGrant } from "./grants.ts";
import { joined, type Part } from "./part.ts";

const CHECK = "On call";

/** Grants the roles that the people on call lack. It prints the commands for those that this login cannot grant. */
export function planOnCall(situation: Situation): Part {
  const { onCall, setsUpOsLogin, backupChoice } = situation;
  // The alerts' part grants its own roles, and a bucket that this run sets up gets them with its new policy.
  const roles = rolesOf("onCall", roleScopeOf(situation)).filter(
    ({ place, isForAlerts }) => !isForAlerts && !(place === "backupBucket" && backupChoice.bucket),
  );
  const forOsLogin = roles.filter(({ place }) => setsUpOsLogin && place === "loginAccount");
  const { actions, results } = joined(
    peopleOnCall(situation).flatMap((member) =>
      (member === onCall ? roles : forOsLogin).map((role) =>
        planOptionalGrant(CHECK, situation, forPeople(member, role)),
      ),
    ),
  );
  if (!onCall) return { actions, results };
  const control = ok(
    CHECK,
    `with its roles, ${onCall} has full control of the cluster and its backups, without a review`,
  );
  return { actions, results: [...results, control, ...unknownRoles(situation, onCall)] };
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
