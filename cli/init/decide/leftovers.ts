// The settings that an earlier cluster may have left in the file of a stack without resources. Each can also be deliberate,
// so `init` changes neither.

import { shellQuote } from "../../../core/controller/shell.ts";
import { toolCommand } from "../../../core/toolCommand.ts";
import { stackName } from "../goal/backend.ts";
import { hasLine, isSetInFile } from "../goal/localProject.ts";
import type { Situation } from "./answers/situation.ts";

/** @param hasEarlierBackups whether `Next:` restores the newest backup, whatever `restoreFrom` says. */
export function leftoverNotes(situation: Situation, hasEarlierBackups: boolean): string[] {
  const { local, settings, isNewStack } = situation;
  if (!isNewStack) return [];
  const [file, stack] = [`Pulumi.${local.stack}.yaml`, stackName(situation)];
  const restore = toolCommand(`restore ${shellQuote(settings.restoreFrom)}`, { stack });
  // The tutorial's stack is unprotected on purpose, and has neither backups nor alerts.
  const isTutorial =
    local.stack === "dev" && !["backupBucket", "alerts"].some((name) => hasLine(local, name));
  return [
    isSetInFile(local, "restoreFrom") &&
      `${file} sets restoreFrom. If that is left over from an earlier restore, run \`${removeRestoreFrom(situation)}\`, and then init again.` +
        (hasEarlierBackups && settings.restoreFrom
          ? ` To start from that backup, and not the newest, run \`${restore}\`.`
          : ""),
    "deletionProtection" in local.settings &&
      !settings.deletionProtection &&
      !isTutorial &&
      `${file} turns deletionProtection off. If that is left over from a \`pulumi destroy\`, run \`pulumi config set --stack ${shellQuote(stack)} ${local.name}:deletionProtection true\`, and then init again.`,
  ].filter((note) => note !== false);
}

export function removeRestoreFrom(situation: Situation): string {
  return `pulumi config rm --stack ${shellQuote(stackName(situation))} ${situation.local.name}:restoreFrom`;
}
