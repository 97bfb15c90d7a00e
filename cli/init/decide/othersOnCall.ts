// `--on-call` only adds people. This names those who stay on call, and says how to remove them.

import { shellQuote } from "../../../core/controller/shell.ts";
import { hasStackName } from "../../alerts/policies.ts";
import { bindingsIn } from "../../iamPolicy.ts";
import { type CheckResult, ok, warning } from "../../preflight/checkResult.ts";
import { revokeCommand } from "../../preflight/iam.ts";
import { type Role, rolesOf } from "../../preflight/roles.ts";
import { STORAGE_ADMIN_ROLE } from "../../preflight/roleTable.ts";
import { stackName } from "../goal/backend.ts";
import { isRecordedByAnother, neighboursIn } from "../goal/neighbours.ts";
import { includesMember } from "../goal/onCall.ts";
import { addressOf, channelsFor } from "./alerts/recipients.ts";
import { othersOnCall } from "./answers/peopleOnCall.ts";
import { roleScopeOf, type Situation } from "./answers/situation.ts";
import { grantOf, isGranted, planOptionalGrant } from "./grants.ts";
import { policyOf } from "./iamFacts.ts";

const CHECK = "On call";

interface Removal {
  readonly command: string;
  /** Whether another stack may need what it removes. */
  readonly isShared: boolean;
}

/** @param isGrantedNow whether this run gives everyone on call the role, so that they have it when the commands run. */
export function checkOthersOnCall(
  situation: Situation,
  isGrantedNow: (role: Role) => boolean,
): CheckResult[] {
  const members = othersOnCall(situation);
  const roles = rolesOf("onCall", roleScopeOf(situation));
  return members.map((member) => {
    if (includesMember([member], situation.access.member))
      return ok(CHECK, `you, ${member}, are on call too`);
    const held = roles.filter((role) => isGrantedNow(role) || isGranted(situation, grantOf(member, role)));
    const kept = held.filter((role) => !leavesAdministrator(situation, role, members));
    const removals = [
      ...held
        .filter((role) => !kept.includes(role))
        .map((role) => ({
          command: revokeCommand(role.on, grantOf(member, role)),
          isShared: mayBeShared(situation, role),
        })),
      ...channelRemovals(situation, member),
    ];
    const commands = (heading: string, isShared: boolean) => {
      const some = removals.filter((removal) => removal.isShared === isShared);
      return some.length > 0 ? [heading, ...some.map(({ command }) => command)] : [];
    };
    const fix = [
      `if they are to stay, add --on-call ${member}, or ignore this.`,
      `To remove them once init has finished, first take them out of Pulumi.${situation.local.stack}.env.`,
      ...commands("Then run these:", false),
      ...commands("Run these too, unless another stack in the project needs what they remove:", true),
      "Also revoke any role that you gave them yourself, such as a custom role.",
      ...kept.map(({ on }) => `Their role on ${on.label} has to stay until it has another administrator.`),
    ];
    return warning(CHECK, `${member} is on call too, and keeps its roles and its emails`, fix.join("\n"));
  });
}

/** The project's Owners have no access to a backup bucket, so nobody could repair its policy without an administrator. */
function leavesAdministrator(situation: Situation, role: Role, leaving: readonly string[]): boolean {
  const { facts, backupChoice, onCall = [] } = situation;
  // The policy that this run writes for its bucket has everyone whom `--on-call` names.
  if (role.role !== STORAGE_ADMIN_ROLE || backupChoice.bucket) return true;
  const stays = (member: string) =>
    !member.startsWith("deleted:") &&
    (!leaving.includes(member) || includesMember([member], situation.access.member));
  return (
    onCall.some((member) => planOptionalGrant(CHECK, situation, grantOf(member, role)).actions) ||
    bindingsIn(policyOf(facts, role.on).value ?? {}, { countConditional: false }).some(
      (binding) => binding.role === STORAGE_ADMIN_ROLE && stays(binding.member),
    )
  );
}

/** A stack in another repository may rely on a role on the project or its network, which no file here would show. */
function mayBeShared({ local, project, backend }: Situation, { place, on }: Role): boolean {
  if (place === "backupBucket") return false;
  if (place === "vmAccount" || place === "loginAccount")
    return neighboursIn(local, project).some(
      ({ files }) => !files || Object.values(files.settings).includes(on.label),
    );
  if (!("bucket" in backend) || (place !== "stateBucket" && place !== "key")) return true;
  return isRecordedByAnother(
    local,
    project,
    place === "key" ? { key: backend.key } : { bucket: backend.bucket },
  );
}

function channelRemovals(situation: Situation, member: string): Removal[] {
  const { policies = [], channels = [] } = situation.facts.monitoring?.value ?? {};
  return addressOf(member)
    .flatMap((address) => channelsFor(address, channels))
    .map(({ name }) => ({
      command: `gcloud beta monitoring channels delete ${shellQuote(name)} --force --project=${situation.project}`,
      isShared: policies.some(
        (policy) => policy.notificationChannels.includes(name) && !hasStackName(policy, stackName(situation)),
      ),
    }));
}
