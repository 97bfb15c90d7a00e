/** One `lab` command. */
export interface Command {
  readonly name: string;
  /** Arguments as help shows them, for example `CONTROLLER [COMMAND…]`. */
  readonly usage: string;
  /** One line for help. */
  readonly summary: string;
  /** Prints more help than the usage and the summary. */
  readonly help?: () => Promise<number>;
  /** True if the arguments go to another program. The lab then handles `--help` only as the first argument. */
  readonly passesArgumentsOn?: boolean;
  /** Runs the command and returns its exit code. */
  run(args: readonly string[]): Promise<number>;
}
