/** The titles of the plan's messages. The code that reads a preview finds the messages by these titles. */
export const REFUSED_TITLE = "This run is refused, and nothing was touched:";
export const STOPPED_TITLE = "This run cannot continue:";
export const CHANGES_TITLE = "What this run does to the cluster:";

/** With `--run-program`, a destroy or a refresh runs the program too, which cannot tell them from an `up`. */
export const RUN_PROGRAM_ADVICE =
  "If this was `pulumi destroy` or `pulumi refresh`, run it again without --run-program and PULUMI_RUN_PROGRAM instead.";

/** The start of the one line that a program prints to stderr if it ends early. Pulumi does not count it as an error. */
export const ENDED_EARLY = "The program ended before all resources of the cluster";

/** The suffix of the line for a data disk whose replacement `acceptDataLoss` has confirmed. */
export const DISK_REPLACED = "replaced, and its data deleted, as acceptDataLoss allows";

/** What follows a controller's name in the line about its stopped VM. The preview guard finds the line by it. */
export const WILL_BE_STARTED = ": its VM is stopped, and will be started";

/** What follows a controller's name in the run after one that has started its VM. The weekly workflow ignores this line. */
export const START_CLEARED =
  ": the desiredStatus that started its VM in the last run is removed, which restarts nothing";

/** Part of each warning about a stopped VM that may need `--refresh`. The preview guard finds the warnings by it. */
export const MAY_STAY_DOWN = "so its member may stay down";

/** Formats a title, a bulleted list and the advice that follows. Returns an empty string if the list is empty. */
export function listed(title: string, lines: readonly string[], ...advice: string[]): string {
  return lines.length === 0 ? "" : [title, ...lines.map((line) => `  - ${line}`), ...advice].join("\n");
}
