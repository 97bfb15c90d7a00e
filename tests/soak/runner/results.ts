import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** How a suite's last complete run ended. */
export interface Result {
  /** `skipped` means that none of its tests could run on this machine. */
  readonly outcome: "passed" | "failed" | "skipped";
  /** Ends in `-dirty` if the checkout had uncommitted changes. */
  readonly commit: string;
  /** The source tree that it ran on. It is missing if the checkout changed during the run. */
  readonly tree?: string | undefined;
  /** The plugins that it ran on: `stand-in`, `terraform`, `official` or `mixed`. */
  readonly plugins: string;
  /** The options that chose the cases of a matrix, if there were any. */
  readonly cases?: string;
  readonly minutes: number;
  readonly passedTests: number;
  readonly totalTests: number;
}

/** The results and logs of a soak run, with files for each suite. They outlive the process, so that it can continue. */
export class Results {
  private readonly dirOf: (suite: string) => string;
  constructor(dirOf: (suite: string) => string) {
    this.dirOf = dirOf;
  }

  get(suite: string): Result | undefined {
    const file = this.fileOf(suite);
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Result) : undefined;
  }

  set(suite: string, result: Result): void {
    const file = this.fileOf(suite);
    mkdirSync(this.dirOf(suite), { recursive: true });
    // A run that is killed must not leave half a file.
    writeFileSync(`${file}.new`, JSON.stringify(result));
    renameSync(`${file}.new`, file);
  }

  forget(suites: readonly string[]): void {
    for (const suite of suites) rmSync(this.fileOf(suite), { force: true });
  }

  logOf(suite: string): string {
    return join(this.dirOf(suite), `${suite}.log`);
  }

  /** @param noteOn says what a reader must know about a result, or nothing */
  table(suites: readonly string[], noteOn: (result: Result) => string): string {
    const width = Math.max("suite".length, ...suites.map((suite) => suite.length));
    const row = (suite: string, result: string, tests = "", minutes = "", plugins = "", commit = "") =>
      [
        suite.padEnd(width),
        result.padEnd(7),
        tests.padStart(7),
        minutes.padStart(7),
        plugins.padEnd(9),
        commit,
      ]
        .join("  ")
        .trimEnd();
    const rows = suites.map((suite) => {
      const result = this.get(suite);
      if (!result) return row(suite, "not run");
      const { outcome, passedTests, totalTests, minutes, plugins, commit } = result;
      return row(
        suite,
        outcome,
        `${passedTests}/${totalTests}`,
        minutes.toFixed(1),
        plugins,
        `${commit}  ${noteOn(result)}`,
      );
    });
    return [row("suite", "result", "tests", "minutes", "plugins", "commit"), ...rows].join("\n");
  }

  private fileOf(suite: string): string {
    return join(this.dirOf(suite), `${suite}.json`);
  }
}
