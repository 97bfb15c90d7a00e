import { rolesOf } from "../../../preflight/roles.ts";
import type { Holder } from "../../../preflight/roleTable.ts";
import { accountOf } from "../../goal/jobs.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { type Grant, grantAction, grantOf, isGranted, planOptionalGrant } from "../grants.ts";
import { type Joined, joined, type Part } from "../part.ts";
import { accountExists } from "../serviceAccounts.ts";

const CHECK = "Alerts";

/**
 * Grants the table's roles for alerts. The VMs get theirs under their present account and their next one, so that a change
 * of account stops no report.
 *
 * @param isRequired whether the policies are created before the first report, and would fire for good without the role.
 * @param people those who are to see and silence the alerts.
 */
export function planAlertGrants(
  situation: Situation,
  isRequired: boolean,
  people: readonly string[],
): Joined {
  const { project, github, vmAccount, facts } = situation;
  const rolesFor = (holder: Holder) =>
    rolesOf(holder, roleScopeOf(situation)).filter(({ isForAlerts }) => isForAlerts);
  const next = vmAccount.address;
  const nextExists = !!next && (vmAccount.isNew || (accountExists(situation, next) ?? vmAccount.isNamed));
  const reporters = new Set([
    ...(facts.clusters?.value ?? []).flatMap(({ accounts }) => accounts),
    ...(nextExists ? [next] : []),
  ]);
  const toReport = [...reporters].flatMap((email) =>
    rolesFor("controllers").map((role) => grantOf(`serviceAccount:${email}`, role)),
  );
  const nightly = accountOf("verify", project);
  const nightlyExists = accountExists(situation, nightly) ?? situation.isInWorkflows;
  const toVerify = rolesFor("verify").map((role) => grantOf(`serviceAccount:${nightly}`, role));
  const toRead = [
    ...(nightlyExists ? toVerify : []),
    ...people.flatMap((member) => rolesFor("onCall").map((role) => grantOf(member, role))),
  ];
  const insist = (grant: Grant): Part =>
    isGranted(situation, grant) ? {} : { actions: [grantAction(situation, grant, true)] };
  const offer = (grant: Grant) => planOptionalGrant(CHECK, situation, grant);
  return joined([
    ...toReport.map(isRequired ? insist : offer),
    ...toRead.map(offer),
    // With --github, this run creates etcd-verify.
    { actions: github && !nightlyExists ? toVerify.map((grant) => grantAction(situation, grant)) : [] },
  ]);
}
