interface Entry {
  readonly time: string;
  text: string;
}

/** Merges the journals of several controllers by time. */
export class Journals {
  private held: Entry[] = [];
  private readonly last = new Map<string, Entry>();

  /** Takes a line of `journalctl --output=short-iso-precise`. A line without a time continues the previous entry. */
  add(controller: string, line: string): void {
    const time = /^\d{4}-\d\d-\d\dT\S+/.exec(line)?.[0];
    const before = this.last.get(controller);
    if (time === undefined) {
      if (before) before.text += `\n${line}`;
      return;
    }
    const entry = { time, text: line };
    this.last.set(controller, entry);
    this.held.push(entry);
  }

  /** The value of `--since` that continues one microsecond after a controller's last entry, if it has one. */
  resumeAt(controller: string): string | undefined {
    const [, seconds, micros] = /^(.{19})\.(\d{6})/.exec(this.last.get(controller)?.time ?? "") ?? [];
    const next = Date.parse(`${seconds}Z`) * 1000 + Number(micros) + 1;
    if (Number.isNaN(next)) return undefined;
    return `@${Math.floor(next / 1e6)}.${String(next % 1e6).padStart(6, "0")}`;
  }

  /** Removes and returns the entries before a time, oldest first. By default, all of them. */
  take(until = "9"): string[] {
    const isDue = ({ time }: Entry) => time < until;
    const due = this.held.filter(isDue).sort((a, b) => (a.time < b.time ? -1 : Number(a.time > b.time)));
    this.held = this.held.filter((entry) => !isDue(entry));
    return due.map(({ text }) => text);
  }
}

/** Returns a function that redacts every line of the stack's private keys, so that a log can be shared. */
export function withoutKeys(exportedState: string): (text: string) => string {
  const keys =
    exportedState.replace(/\\+n/g, "\n").match(/(?<=PRIVATE KEY-----\n)[\w+/=\n]+(?=\n-----END)/g) ?? [];
  const lines = keys.flatMap((key) => key.split("\n")).filter((line) => line.length >= 16);
  const pattern = new RegExp(lines.map(RegExp.escape).join("|") || "(?!)", "g");
  return (text) => text.replace(pattern, "[a private key]");
}
