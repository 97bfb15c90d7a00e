import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { COMMAND_TYPE, parseCommandName } from "../../../core/controller/phases.ts";
import type { Change } from "../changes.ts";
import { UNKNOWN_VALUE } from "../preview.ts";
import { bindingOf, type RuleInput, subjectOf, type Violation } from "../violation.ts";

/** Arguments that a shell passes on literally: plain words and single-quoted ones. */
const WORDS = String.raw`(?:(?: | \\\n {2})(?:[\w@%+=:,./-]+|'(?:[^']|'\\'')*'))*`;
/** The program's own commands: a script sent on stdin, or the installed node program. */
const OWN_COMMAND = new RegExp(
  `^(?:sudo timeout -k 10 \\d+ )?(?:bash -s|python3 -B ${NODE_LIB_DIR}${WORDS})$`,
);

/** Finds Commands that are not one of the program's phases, and phases that run something else. */
export function commandRules({ changes }: RuleInput): Violation[] {
  const unknown = changes.filter((c) => c.type.startsWith("command:") && c.op !== "same" && runsUnknown(c));
  return unknown.map((change) => ({
    rule: "unknown-command",
    subject: subjectOf(`${change.name}@${bindingOf(commandInputs(change))}`),
    reason: `${change.name} runs a command that is not one of the program's phases, as root on a controller or on the machine that runs Pulumi`,
    safeWay: "review every line of the command before you allow it",
  }));
}

/** Returns what a Command runs. The connection is left out, because it may be unknown until `up`. */
function commandInputs({ old, new: now }: Change): unknown {
  const { connection: _, triggers: __, ...run } = (now ?? old)?.inputs ?? {};
  return run;
}

function runsUnknown({ op, type, name, old, new: now }: Change): boolean {
  if (old?.inputs?.delete !== undefined) return true;
  if (op === "delete") return false;
  const { create, update, delete: onDelete, environment } = now?.inputs ?? {};
  const isPhase = type === COMMAND_TYPE && parseCommandName(name) !== undefined;
  if (!isPhase || onDelete !== undefined || environment !== undefined) return true;
  // An update runs `update`. `bootstrap` keeps its first `create`, which is a shell script in format f9972ad.
  const isCreateUnused = op === "update" && update !== undefined && create === old?.inputs?.create;
  // A command is unknown in a preview only when a phase's options are. It is never a secret.
  const texts = [isCreateUnused ? undefined : create, update].filter(
    (text) => text !== undefined && text !== UNKNOWN_VALUE,
  );
  return !texts.every((text) => OWN_COMMAND.test(String(text)));
}
