import { contentHash } from "./contentHash.ts";
import { NODE_LIB_DIR } from "./layout.ts";
import { parseCommandOptions, shellQuote, shellUnquote } from "./shell.ts";

/** The type of the resource that sends a phase to its node. */
export const COMMAND_TYPE = "command:remote:Command";

/**
 * The inputs of each phase. A phase reads its `options`, which remote/inputs.py defines. It ignores its `triggers`:
 * they are in the command only so that Pulumi runs the phase again when one changes. A phase is killed after `limitS`
 * seconds.
 */
export const PHASES = {
  install: {
    limitS: 600,
    options: ["name", "disk", "size", "copied", "version", "url", "sha256"],
    triggers: ["ip", "instance"],
  },
  restore: {
    limitS: 3600,
    options: ["name", "version", "members", "backup", "revision"],
    triggers: [],
  },
  bootstrap: {
    limitS: 120,
    options: ["mode", "name", "version", "members", "founders", "config", "backup"],
    triggers: ["pki", "instance"],
  },
  converge: {
    // Transferring a large database over a slow link takes a long time. The phase itself gives up if it stops making
    // progress.
    limitS: 3600,
    options: ["name", "version", "members", "config", "bucket", "interval", "reports"],
    triggers: ["pki", "instance", "vm"],
  },
  membership: { limitS: 600, options: ["name", "version", "members"], triggers: ["instances"] },
} as const;

export type Phase = keyof typeof PHASES;

/** The phases that every member has, in their order. */
export const MEMBER_PHASES = ["install", "bootstrap", "converge"] as const;
export type MemberPhase = (typeof MEMBER_PHASES)[number];

/** A phase's options and triggers by name. */
export type PhaseValues<P extends Phase> = Readonly<
  Record<(typeof PHASES)[P]["options" | "triggers"][number], string>
>;

/** Wraps a command so that it runs as root and is killed at the phase's time limit. */
export function withTimeLimit(phase: Phase, command: string): string {
  return `sudo timeout -k 10 ${PHASES[phase].limitS} ${command}`;
}

/** The command that runs an installed phase. */
export function renderPhase<P extends Exclude<Phase, "install">>(phase: P, values: PhaseValues<P>): string {
  return withTimeLimit(phase, renderRun(NODE_LIB_DIR, phase, phaseDocument(phase, values)));
}

const NEEDS_PYTHON = `python3 -c 'import sys; sys.exit(sys.version_info < (3, 9))' || {
  echo "etcd-node: \${HOSTNAME%%.*}: ERROR TOOL_MISSING: the image has no Python 3.9 or later; install the package python3 there, or use an image with it, such as debian-12" >&2
  exit 1
}`;

/**
 * Renders the lines that run the copy of the program that was just uploaded. The installed copy may be older, or
 * modified.
 */
export function renderSentRun(phase: string, document: object): string {
  return `${NEEDS_PYTHON}\n${renderRun(".", phase, document)}`;
}

/**
 * Renders a call of the program in `directory`, with its input as one JSON document. Without `-B`, older Python
 * versions leave truncated bytecode behind on a full disk, and every later run crashes on it.
 */
function renderRun(directory: string, phase: string, document: object): string {
  return `python3 -B ${directory} ${phase} ${shellQuote(JSON.stringify(document, null, 2))}`;
}

/** Builds a phase's input document: its options, with the triggers under a key of their own. */
export function phaseDocument<P extends Phase>(phase: P, values: PhaseValues<P>): object {
  const given = values as Readonly<Record<string, string>>;
  const pick = (names: readonly string[]) =>
    Object.fromEntries(names.map((name) => [name, given[name] ?? ""]));
  return { ...pick(PHASES[phase].options), triggers: pick(PHASES[phase].triggers) };
}

/**
 * Parses the options and triggers in a phase's command, or returns `undefined` if it has none. Other releases may have
 * sent different ones, and format f9972ad has them as command-line options of a script.
 */
export function parsePhase<P extends Phase>(phase: P, command: string): Partial<PhaseValues<P>> | undefined {
  const names: readonly string[] = [...PHASES[phase].options, ...PHASES[phase].triggers];
  const values = Object.entries(documentIn(command) ?? parseCommandOptions(command)).filter(
    ([name, value]) => names.includes(name) && typeof value === "string",
  );
  return values.length === 0 ? undefined : (Object.fromEntries(values) as Partial<PhaseValues<P>>);
}

function documentIn(command: string): Record<string, unknown> | undefined {
  const [, word] = /^\S.* ('\{\n(?:[^']|'\\'')*\n\}')/m.exec(command) ?? [];
  if (word === undefined) return undefined;
  try {
    const { triggers, ...options } = JSON.parse(shellUnquote(word));
    return { ...options, ...triggers };
  } catch {
    return undefined;
  }
}

/**
 * The member list in the stdout of the membership phase. An empty line separates it from anything that the login's
 * startup files have printed. Formats before a18383a4 have only the list.
 */
export function memberListIn(stdout: string): string {
  return stdout.replace(/^.*\n\n(?=\S)/s, "");
}

/** The logical name of the resource that sends a member its phase. */
export function commandName(index: number, phase: MemberPhase): string {
  return `member-${index}-${phase}`;
}

/** The logical name of a member's restore resource. Each backup gets its own resource. */
export function restoreName(member: string, backup: string): string {
  return `${member}-restore-${contentHash([backup])}`;
}

/**
 * The logical name of a Stash that belongs to a cluster's restore of one backup. `began` holds the time of the first
 * attempt, and `limits` the {@link RestoreLimits}.
 */
export function restoreStashName(cluster: string, backup: string, kind: "began" | "limits"): string {
  return `${restoreName(cluster, backup)}-${kind}`;
}

/** The settings that a backup has to fit. */
export interface RestoreLimits {
  readonly etcdVersion: string;
  readonly quotaBackendBytes: number;
  readonly dataDiskSizeGb: number;
}

/**
 * Parses a Command's logical name into its phase and, if it belongs to a member, that member's index. A state of
 * 0.13.0 or earlier may also have `reach`, which waited on the bastion. The next run deletes it, even in a restore.
 */
export function parseCommandName(name: string): { phase: Phase | "reach"; index?: number } | undefined {
  const [, index, own, clusters] =
    /^(?:(?:.*-)?member-(\d+)-(restore(?=-[0-9a-f]{16}$)|[a-z]+$)|.*-(membership)$)/.exec(name) ?? [];
  if (clusters !== undefined) return { phase: clusters as Phase };
  const phase = [...MEMBER_PHASES, "restore" as const, "reach" as const].find((p) => p === own);
  return phase && { phase, index: Number(index) };
}
