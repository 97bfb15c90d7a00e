import { setTimeout as sleep } from "node:timers/promises";
import { printableLines } from "../../core/printable.ts";
import { readStackExport } from "../../core/stackExport.ts";
import { NO_CONTROLLERS } from "../clusterState.ts";
import { defineCommand, withRouteOptions } from "../command.ts";
import { accessOf, controllerNamesIn } from "../ssh/access.ts";
import { Journals, withoutKeys } from "../ssh/journals.ts";
import { readJournal } from "../ssh/readJournal.ts";
import { exportStack } from "../stack/index.ts";
import { out, progress } from "../terminal.ts";

/** How long `--follow` holds a line back, so that it can be merged with the other controllers' lines. */
const DELAY_S = 3;
const RETRY_S = 3;
const SINCE_EXAMPLES = '30m, 2h, 1d, yesterday or "2026-01-31 12:00"';

export const logs = defineCommand({
  name: "logs",
  summary: "show the logs of all controllers, merged by time",
  description: `Shows what etcd and the phases of \`pulumi up\` logged on all controllers, merged by time (UTC).

Exit code: 0 done, 1 if a controller could not be reached, 2 if the stack could not be read.`,
  flags: (line) =>
    withRouteOptions(line)
      .option("--since <time>", `where to start, such as ${SINCE_EXAMPLES}`, "1h")
      .option("-f, --follow", `keep printing until Ctrl-C, ${DELAY_S} seconds behind, also across reboots`),
  run(options) {
    const exported = exportStack(options);
    const state = readStackExport(exported, options.cluster);
    const hideKeys = withoutKeys(exported);
    // Otherwise `logs --follow | head` would never end.
    if (options.follow) process.stdout.on("error", () => process.exit(0));
    return runLogs(controllerNamesIn(state), options, {
      read: (controller, flags, onLine) =>
        readJournal(accessOf(state, controller, { outside: true, ...options }), flags, onLine),
      print: (line) => out(`${printableLines(hideKeys(line))}\n`),
      warn: (line) => progress(printableLines(hideKeys(line))),
      pause: (seconds) => sleep(seconds * 1000),
    });
  },
});

/** The command's I/O, which tests replace. */
export interface LogsIo {
  /** Runs journalctl on a controller, and returns why it failed, if it did. */
  read(
    controller: string,
    flags: readonly string[],
    onLine: (line: string) => void,
  ): Promise<string | undefined>;
  print(line: string): void;
  warn(line: string): void;
  pause(seconds: number): Promise<void>;
}

/** Prints the merged logs and returns the exit code. With `follow`, it never returns. */
export async function runLogs(
  controllers: readonly string[],
  options: { readonly since: string; readonly follow?: boolean },
  io: LogsIo,
): Promise<number> {
  if (controllers.length === 0) throw new Error(NO_CONTROLLERS);
  const journals = new Journals();
  const flush = (until?: string) => {
    for (const text of journals.take(until)) io.print(text);
  };
  const read = (controller: string, flags: readonly string[], onLine = () => {}) => {
    const since = journals.resumeAt(controller) ?? journalTime(options.since);
    return io.read(controller, [...flags, `--since=${since}`], (line) => {
      onLine();
      journals.add(controller, line);
    });
  };

  const failures = await Promise.all(controllers.map((controller) => read(controller, [])));
  if (failures.some((failure) => failure?.includes("Failed to parse timestamp")))
    throw new Error(`--since: got ${options.since}; give a time such as ${SINCE_EXAMPLES}`);
  if (!options.follow) {
    flush();
    // Print this after the log lines, so that it does not scroll out of sight.
    for (const [index, failure] of failures.entries())
      if (failure) io.warn(`${controllers[index]}: its logs are missing: ${failure}`);
    return failures.some(Boolean) ? 1 : 0;
  }

  const follow = async (controller: string): Promise<never> => {
    let isConnected = true;
    for (;;) {
      const failure = await read(controller, ["--follow", "--no-tail"], () => {
        if (!isConnected) io.warn(`${controller}: reconnected`);
        isConnected = true;
      });
      if (isConnected) io.warn(`${controller}: not connected (${failure ?? "journalctl stopped"}); retrying`);
      isConnected = false;
      await io.pause(RETRY_S);
    }
  };
  const timer = setInterval(() => flush(new Date(Date.now() - DELAY_S * 1000).toISOString()), 500);
  return Promise.race(controllers.map(follow)).finally(() => clearInterval(timer));
}

/** journalctl rejects a bare duration such as `1h`, and its older versions reject RFC 3339. */
function journalTime(since: string): string {
  if (/^(\d+ ?(s|m|min|h|d|w|(second|minute|hour|day|week)s?) ?)+$/.test(since)) return `${since} ago`;
  const ms = /^\d{4}-\d\d-\d\dT.*(Z|[+-]\d\d:?\d\d)$/.test(since) ? Date.parse(since) : Number.NaN;
  return Number.isNaN(ms) ? since : `@${ms / 1000}`;
}
