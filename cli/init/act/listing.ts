import { shellQuote } from "../../../core/controller/shell.ts";
import { err } from "../../terminal.ts";
import type { Action } from "../decide/action.ts";

/** The actions that a dry run prints, and their script. */
export function dryRun(all: readonly Action[], dir: string): [actions: Action[], script: string] {
  const leaveOut = (steps: readonly Action[], reason: string) =>
    steps.length > 0 &&
    err(
      `These steps are left out, because ${reason}. Run init without --dry-run for them:\n${listOf(steps)}\n`,
    );
  leaveOut(
    all.filter(({ isEarly }) => isEarly),
    "init has not seen their protection yet",
  );
  leaveOut(
    all.filter(({ command }) => !command),
    "gcloud has no command for them",
  );
  const actions = all.filter(({ isEarly, command }) => command && !isEarly);
  // These commands replace policies and make grants, which is only safe if every command before them has succeeded.
  const script = [`cd ${shellQuote(dir)}`, ...actions.map(({ command }) => command)].join(" &&\n");
  return [actions, actions.length > 0 ? `${script}\n` : ""];
}

export function listOf(actions: readonly Action[]): string {
  return actions.map(({ title }) => `  - ${title}\n`).join("");
}
