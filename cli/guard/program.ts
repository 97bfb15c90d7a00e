import { CHANGES_TITLE, ENDED_EARLY, REFUSED_TITLE, STOPPED_TITLE } from "../../core/plan/messages.ts";
import { PROBLEMS_TITLE_END } from "../../core/settings/problems.ts";
import { parseUrn } from "../../core/urn.ts";
import { requireAtMost } from "./input.ts";
import type { Preview } from "./preview.ts";

/** The ceiling for the lines of all the program's messages together. */
const MAX_LINES = 50_000;

/** The program's own messages about a run, line by line. None of them is secret. */
export interface ProgramMessages {
  /** What the run does to the cluster. */
  readonly changes: readonly string[];
  /** Why the run must not begin, and what to do instead. */
  readonly refusals: readonly string[];
  readonly settingsProblems: readonly string[];
  readonly warnings: readonly string[];
  /** How many warnings came from providers. Their text is left out, because it may quote a secret. */
  readonly providerWarnings: number;
}

/** Separates the program's messages from the preview's other errors, whose text may contain secrets. */
export function messagesIn(diagnostics: Preview["diagnostics"]): {
  program: ProgramMessages;
  errors: string[];
} {
  const program = {
    changes: [] as string[],
    refusals: [] as string[],
    settingsProblems: [] as string[],
    warnings: [] as string[],
    providerWarnings: 0,
  };
  const errors: string[] = [];
  let lineCount = 0;
  const keep = (list: string[], lines: readonly string[]) => {
    lineCount += lines.length;
    requireAtMost(MAX_LINES, lineCount, "the preview", "lines of messages from the program");
    for (const line of lines) list.push(line);
  };
  for (const { severity, message = "", urn } of diagnostics) {
    const [first = "", ...lines] = message.trimEnd().split("\n");
    // The engine prefixes each message with its severity.
    const title = first.replace(/^\w+: /, "");
    if (title === CHANGES_TITLE) keep(program.changes, lines);
    else if (title === REFUSED_TITLE || title === STOPPED_TITLE) keep(program.refusals, lines);
    else if (title.startsWith(ENDED_EARLY)) program.refusals.push(title);
    else if (title.endsWith(PROBLEMS_TITLE_END)) keep(program.settingsProblems, lines);
    else if (severity === "error") errors.push(message);
    else if (severity === "warning" && isFromProgram(urn)) program.warnings.push([title, ...lines].join(" "));
    else if (severity === "warning") program.providerWarnings++;
  }
  return { program, errors };
}

/** The program attaches its warnings to the stack or to one of its components, never to a provider's resource. */
function isFromProgram(urn: string | undefined): boolean {
  return !urn || /^(etcd-on-gce:|pulumi:pulumi:Stack$)/.test(parseUrn(urn).type);
}
