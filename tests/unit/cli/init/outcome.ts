import type { Plan } from "../../../../cli/init/decide/plan.ts";
import { type CheckResult, renderCheckResults } from "../../../../cli/preflight/checkResult.ts";
import { nextCommands } from "../../../cannedGoogle/backups.ts";

/** A plan in the form that tests compare. Each finding is one text: its check and detail, and its fix on the next lines. */
export interface Outcome extends Plan {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly notChecked: readonly string[];
  /** The commands that a dry run prints. */
  readonly commands: readonly string[];
  /** Whether not even `--force` goes on. */
  readonly isRefused: boolean;
  /** The commands after `Next:`. */
  readonly nextCommands: readonly string[];
  /** All that a run prints. */
  readonly text: string;
}

export function outcomeOf(plan: Plan): Outcome {
  const { results, actions = [], next = "" } = plan;
  const withStatus = (wanted: CheckResult["status"]) =>
    results.flatMap(({ status, check, detail, fix }) =>
      status === wanted ? `${check}: ${detail}\n${fix}` : [],
    );
  return {
    ...plan,
    problems: withStatus("problem"),
    warnings: withStatus("warning"),
    notChecked: withStatus("not checked"),
    commands: actions.flatMap(({ command, isEarly }) => (command && !isEarly ? command : [])),
    isRefused: !plan.actions,
    nextCommands: nextCommands(next),
    text: [renderCheckResults(results), ...actions.map(({ title }) => title), next].join("\n"),
  };
}

export const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));
