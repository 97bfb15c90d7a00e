import { record } from "../core/json";
import { renderNodeBundle } from "../core/node/nodeBundle";
import { renderSentRun } from "../core/node/phases";
import { programFiles } from "./nodeFiles";
import type { MemberState } from "./rollout";
import type { Access } from "./ssh/access";
import { runOnNode } from "./ssh/runOnNode";

const LIMIT_MS = 120_000;
const STATES = ["serving", "stopped", "no-quorum", "unhealthy"] as const;
const ANSWERS = ["yes", "wait", "no"] as const;

/** The answer of remote/cluster/stop_rule.py. Each reason has the form `CODE: message`. */
export interface Verdict {
  readonly answer: (typeof ANSWERS)[number];
  readonly reasons: readonly string[];
  readonly warning: string;
}

/** The controller to query, and the members that it contacts first. */
export interface Asked {
  readonly name: string;
  readonly version: string;
  /** etcd's `--initial-cluster`. */
  readonly members: string;
}

/** Sends queries to remote/phases/rollout.py over SSH. Each method rejects if there is no valid answer. */
export class ControllerQuestions {
  constructor(
    private readonly asked: Asked,
    private readonly access: () => Promise<Access>,
  ) {}

  async memberState(): Promise<MemberState> {
    const { state, hasData, hasServed, restoredFrom } = await this.ask("member-state", this.asked);
    return {
      state: oneOf(STATES, state),
      hasData: hasData === true,
      hasServed: hasServed === true,
      restoredFrom: String(restoredFrom),
    };
  }

  /** Asks whether the member `target` may be stopped. If the answer is yes, `holder` now has the stop lock. */
  async mayStop(target: string, holder: string, deletesData: boolean): Promise<Verdict> {
    return verdictIn(await this.ask("may-stop", { ...this.asked, target, holder, deletesData }));
  }

  async mayRestore(): Promise<Verdict> {
    return verdictIn(await this.ask("may-restore", this.asked));
  }

  async unlock(holder: string): Promise<void> {
    await this.ask("unlock", { holder });
  }

  private async ask(question: string, document: object): Promise<Readonly<Record<string, unknown>>> {
    const script = questionScript(question, document);
    const { stdout, stderr, status } = await runOnNode(await this.access(), script, LIMIT_MS).catch(
      (error: Error) => Promise.reject(new Error(printable(error.message))),
    );
    if (status !== 0) throw new Error(printable(stderr.trim().split("\n").at(-1)));
    try {
      return record(JSON.parse(stdout));
    } catch {
      throw new Error(`its answer is not JSON: ${printable(stdout)}`);
    }
  }
}

/** Returns the script for one query. It includes the whole node program, because the installed one may be older. */
export function questionScript(question: string, document: object): string {
  return renderNodeBundle(programFiles(), renderSentRun(question, document));
}

/** Checks a controller's answer. Exported for its test. */
export function verdictIn({ answer, reasons, warning }: Readonly<Record<string, unknown>>): Verdict {
  return {
    answer: oneOf(ANSWERS, answer),
    reasons: Array.isArray(reasons) ? reasons.slice(0, 20).map(printable) : [],
    warning: printable(warning),
  };
}

function oneOf<T extends string>(allowed: readonly T[], value: unknown): T {
  const found = allowed.find((one) => one === value);
  if (found === undefined) throw new Error(`its answer is not valid: ${printable(JSON.stringify(value))}`);
  return found;
}

/** Sanitizes text from a controller. Terminals and CI logs would act on control characters and workflow commands. */
export function printable(text: unknown): string {
  return String(text ?? "")
    .slice(0, 1_000)
    .replace(/[^\x20-\x7e]/g, "?")
    .replaceAll("##[", "## [")
    .replace(/^ *::/, ": :");
}
