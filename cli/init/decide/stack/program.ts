import { type CheckResult, problem, warning } from "../../../preflight/checkResult.ts";
import { canSee } from "../../goal/localProject.ts";
import type { Situation } from "../answers/situation.ts";

const CHECK = "Settings";

/** Says so if the program does not seem to read the stack's file, because `init` then sets up no backups or alerts unasked. */
export function checkProgram({
  local,
  settings,
  isNewStack,
}: Pick<Situation, "local" | "settings" | "isNewStack">): CheckResult[] {
  if (canSee(local)) return [];
  const file = `Pulumi.${local.stack}.yaml`;
  const cause = local.entryPoint
    ? `init found no call of stackSettings() in ${local.entryPoint} or the files that it imports by relative paths`
    : "init found no call of stackSettings(), because the program's entry point does not exist";
  const detail = `${cause}. So it ignores the cluster's settings in ${file}, adds no backups or alerts by default, and assumes ${settings.machineType} and sshReach iap in its checks`;
  const fix = local.entryPoint
    ? "pass stackSettings() to EtcdCluster in one of those files"
    : "build the program, or correct `main` in Pulumi.yaml or package.json";
  // A file that asks for protection is most likely production's, and only a new stack gets backups by default.
  if (isNewStack && local.asksForProtection)
    return [
      problem(
        CHECK,
        `${detail}, although that file sets deletionProtection`,
        `${fix}. If your program passes its own arguments instead, add --force`,
      ),
    ];
  return [warning(CHECK, detail, `nothing, if your program passes its own arguments. Otherwise ${fix}`)];
}
