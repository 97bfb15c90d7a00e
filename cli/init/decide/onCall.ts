import { isDeepStrictEqual } from "node:util";
import { shellQuote } from "../../../core/controller/shell.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "../../preflight/checkResult.ts";
import { grantCommand, onProject } from "../../preflight/iam.ts";
import { type Role, rolesOf } from "../../preflight/roles.ts";
import type { Place } from "../../preflight/roleTable.ts";
import { canSee } from "../goal/localProject.ts";
import { includesMember } from "../goal/onCall.ts";
import { isCreatedNow } from "./answers/missingResources.ts";
import { onlyRecorded, othersOnCall, peopleOnCall } from "./answers/peopleOnCall.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { grantOf, planOptionalGrant } from "./grants.ts";
import { policyOf } from "./iamFacts.ts";
import { checkOthersOnCall } from "./othersOnCall.ts";
import { joined, lookUpFailed, type Part, refused } from "./part.ts";

const CHECK = "On call";
const FULL_CONTROL = "full control of the cluster and its backups, without a review";

/**
 * Grants the people on call their roles, and prints the commands for those that this login cannot grant. Those whom only
 * the record names get roles only on what this run sets up, because the team may have narrowed the others.
 */
export function planOnCall(situation: Situation): Part {
  const { onCall = [], setsUpOsLogin, backupChoice, hasResources, vmAccount, settings } = situation;
  // The alerts' part grants its own roles, and a bucket that this run sets up gets them with its new policy.
  const isInNewPolicy = ({ place }: Role) => place === "backupBucket" && !!backupChoice.bucket;
  const all = rolesOf("onCall", roleScopeOf(situation));
  const roles = all.filter((role) => !role.isForAlerts && !isInNewPolicy(role));
  const isOnNewAccount = ({ place }: Role) =>
    place === "loginAccount"
      ? setsUpOsLogin
      : place === "vmAccount" && !hasResources && !!vmAccount.isFromInit;
  const isGrantedNow = (role: Role) => isInNewPolicy(role) || isOnNewAccount(role);
  const isNew = ({ place, on }: Role) =>
    isCreatedNow(situation, on) ||
    (place === "backupBucket" && backupChoice.bucket?.bucket !== settings.backupBucket);
  const grant = (members: readonly string[], some: readonly Role[]) =>
    members.flatMap((member) =>
      some.map((role) => planOptionalGrant(CHECK, situation, grantOf(member, role))),
    );
  const others = othersOnCall(situation);
  const results = [
    ...onCall.flatMap((member) => [
      ok(CHECK, `with its roles, ${member} has ${FULL_CONTROL}`),
      ...unknownRoles(situation, member),
    ]),
    // The program is about to create an account that `init` cannot find.
    ...(hasResources || vmAccount.address ? [] : others).flatMap((member) => unknownRoles(situation, member)),
    ...(situation.onCall ? checkOthersOnCall(situation, isGrantedNow) : []),
  ];
  const needsPeopleFor = all.filter((role) => isGrantedNow(role) && isNew(role)).map(({ on }) => on.label);
  return joined([
    ...grant(onCall, roles),
    ...grant(others, roles.filter(isOnNewAccount)),
    { results, needsPeopleFor },
  ]);
}

/** Stops rather than leave the people on call out of something new, and says who in the record no longer counts. */
export function checkOnCallRecord(situation: Situation, needsPeopleFor: readonly string[]): Part {
  const { local, project, facts, onCallRecord, recordedOnCall, hasResources } = situation;
  const file = `Pulumi.${local.stack}.env`;
  const what = [...new Set(needsPeopleFor)].join(" and ");
  if (!onCallRecord) {
    const fix = "name everyone with --on-call group:EMAIL or user:EMAIL, or give --on-call none";
    return what
      ? refused(problem(CHECK, `${file} does not record who is on call, which init needs for ${what}`, fix))
      : {};
  }
  const isChanged = hasResources && !isDeepStrictEqual(onCallRecord, recordedOnCall);
  const unnamed = recordedOnCall ? "" : " If anyone else is on call already, name them with --on-call too.";
  const notes = isChanged ? [`Commit ${file}, which now records who is on call.${unnamed}`] : [];
  const recorded = onlyRecorded(situation);
  const policy = recorded.length > 0 ? policyOf(facts, onProject(project)) : undefined;
  if (policy?.state === "unreadable")
    return what ? refused(lookUpFailed(CHECK, policy.reason, onProject(project).toGrant.role)) : { notes };
  const people = peopleOnCall(situation);
  const results = (recordedOnCall ?? [])
    .filter((member) => !includesMember(people, member))
    .map((member) =>
      warning(
        CHECK,
        `${file} names ${member}, who gets nothing from init, because ${recorded.includes(member) ? "they have no role on the project" : "the stack is new"}`,
        `remove them from that file. If they are still on call, add${onCallFlags([member])}`,
      ),
    );
  return { results, notes };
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
