import { setTimeout as sleep } from "node:timers/promises";
import { type Lab, type Ran, UP } from "../../e2e/harness/lab.ts";

/** Runs commands in a lab, and records them as a shell script that replays them in another lab. */
export class Transcript {
  private readonly lab: Lab;
  private readonly lines: string[] = [];
  /** What the last `up` printed. */
  lastUp = "";

  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** The script. Files that were in the lab's directory go into the current one. */
  get script(): string {
    return this.lines.join("\n").replaceAll(`${this.lab.dir}/`, "$PWD/");
  }

  comment(text: string): void {
    this.add(`# ${text}`);
  }

  /** Runs a command that may fail. */
  async run(...args: string[]): Promise<Ran> {
    const ran = await this.lab.run(...args);
    this.add(commandLine(args) + exitNote(ran));
    return ran;
  }

  /** @throws Error with the output unless the command succeeds. */
  must(...args: string[]): Promise<Ran> {
    this.add(commandLine(args));
    return this.lab.must(...args);
  }

  /** Sets one setting, or removes it. */
  async set(name: string, value: string | undefined): Promise<void> {
    const key = `etcd-on-gce:${name}`;
    const words = value === undefined ? ["rm", key] : ["set", "--path", key, value];
    this.add(commandLine(["pulumi", "config", ...words]));
    await (value === undefined ? this.lab.unset(name) : this.lab.set({ [name]: value }));
  }

  async pause(seconds: number): Promise<void> {
    this.add(`sleep ${seconds}`);
    await sleep(seconds * 1000);
  }

  /**
   * Runs `up`, and kills it if it is still running after the given number of seconds.
   *
   * @throws Error if the program crashes or hangs. A refusal or a failed resource is only recorded.
   */
  async up(
    flags: readonly string[],
    killAfterSeconds?: number,
  ): Promise<Ran & { readonly wasKilled: boolean }> {
    let wasKilled = false;
    const kill = (): void => {
      wasKilled = this.lab.cutNow();
    };
    const timer = killAfterSeconds === undefined ? undefined : setTimeout(kill, killAfterSeconds * 1000);
    const ran = await this.lab.startUp(...flags).ended;
    clearTimeout(timer);
    const ending = wasKilled
      ? ` & sleep ${killAfterSeconds}; ${commandLine(["kill-engine"])}; wait`
      : exitNote(ran);
    this.add(commandLine([...UP, ...flags]) + ending);
    this.lastUp = ran.output;
    if (!wasKilled && hasCrashed(ran.output)) throw new Error("The program crashed.");
    return { ...ran, wasKilled };
  }

  /** Prints each line at once, so that a long walk shows its progress. */
  private add(line: string): void {
    this.lines.push(line);
    process.stderr.write(`${line}\n`);
  }
}

function commandLine(args: readonly string[]): string {
  const quoted = args.map((arg) => (/^[\w@:/.=-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`));
  return ["lab/bin/lab", ...quoted].join(" ");
}

function exitNote({ status, output }: Ran): string {
  if (status === 0) return "";
  const reason = /ERROR [A-Z_]+.*/.exec(output) ?? /error: .*/.exec(output);
  return ` # exit code ${status}${reason ? `, ${reason[0].slice(0, 160)}` : ""}`;
}

/**
 * When a resource fails, the engine closes its connection. Pulumi's SDK then reports each call that was still under way as
 * an unhandled exception, whatever the program does. Any other unhandled exception is a crash.
 */
function hasCrashed(output: string): boolean {
  const hasResourceFailed = /\*\*\w+ failed\*\*/.test(output);
  const exceptions = output.split("failed with an unhandled exception").slice(1);
  const isClosedConnection = (exception: string) => /^:\n.*Error: 14 UNAVAILABLE: /.test(exception);
  return exceptions.some((exception) => !(hasResourceFailed && isClosedConnection(exception)));
}
