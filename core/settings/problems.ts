/** Follows the number of problems in the error's first line. The preview guard finds the message by it. */
export const PROBLEMS_TITLE_END = "in the settings; nothing was changed:";

/** Everything that is wrong with a stack's settings, found in one pass. */
export class SettingsError extends Error {
  /** One line each: the setting, its value and the fix. */
  readonly problems: readonly string[];

  constructor(problems: readonly string[], total = problems.length) {
    const count = total === 1 ? "1 problem" : `${total} problems`;
    super(`${count} ${PROBLEMS_TITLE_END}\n${problems.map((line) => `  - ${line}`).join("\n")}`);
    this.problems = problems;
    this.name = "SettingsError";
  }
}

/** Stands in for the value of an unknown setting, which could be a secret. */
export const NOT_SHOWN = Symbol("a value that is not shown");

/** A long list can have a problem in every entry. */
const MAX_LINES_PER_SETTING = 20;
const MAX_SHOWN_CHARACTERS = 300;
/** A fix can quote a value too. */
const MAX_FIX_CHARACTERS = 1000;

/** Collects problems instead of stopping at the first one. */
export class Problems {
  private readonly lines: string[] = [];
  private readonly counts = new Map<string, number>();

  /** Records that `setting`, or `setting.key`, has the unusable value `got`; `fix` says what to write instead. */
  add(setting: string, got: unknown, fix: string): void {
    const [name = ""] = shortened(setting).split(".");
    const count = (this.counts.get(name) ?? 0) + 1;
    this.counts.set(name, count);
    if (count <= MAX_LINES_PER_SETTING)
      this.lines.push(`${shortened(setting)}: got ${show(got)}; ${shortened(fix, MAX_FIX_CHARACTERS)}`);
  }

  has(setting: string): boolean {
    return this.counts.has(setting);
  }

  throwIfAny(): void {
    if (this.lines.length === 0) return;
    const hidden = [...this.counts]
      .filter(([, count]) => count > MAX_LINES_PER_SETTING)
      .map(([name, count]) => `${name}: ${count - MAX_LINES_PER_SETTING} more problems are not shown`);
    const total = [...this.counts.values()].reduce((sum, count) => sum + count);
    throw new SettingsError([...this.lines, ...hidden], total);
  }
}

function show(value: unknown): string {
  if (value === undefined) return "nothing";
  if (value === NOT_SHOWN) return "a value";
  const text = JSON.stringify(value);
  return text.includes("PRIVATE KEY-----") ? "a private key" : shortened(text);
}

/** Leaves out the middle, because the end of a fix says what to do. */
function shortened(text: string, most = MAX_SHOWN_CHARACTERS): string {
  if (text.length <= most) return text;
  return `${text.slice(0, most / 2)}… (${text.length - most} more characters) …${text.slice(-most / 2)}`;
}
