import { constants } from "node:os";
import type { ClientChannel } from "ssh2";
import type { Connection } from "./connection.ts";
import { dial } from "./dial.ts";
import { LineLog } from "./lineLog.ts";

/** A command to run over SSH, with its connection and input. */
export interface RunRequest {
  readonly connection: Connection;
  readonly command: string;
  readonly stdin: string | undefined;
  /** Which output is logged line by line. */
  readonly logged: Readonly<Record<Stream, boolean>>;
  /** Cancels connecting, but not a running command. */
  readonly signal: AbortSignal;
  log(line: string): void;
}

/** A command's stdout and stderr, each with one trailing newline removed. */
export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
}

type Stream = "stdout" | "stderr";
type Exit = { readonly code: number | null; readonly signal: string | undefined } | undefined;

/**
 * Runs a command in the user's login shell. A failure reports the command and its output, but never stdin. Like the
 * official plugin, this leaves the connection open until the plugin exits.
 */
export async function execute(request: RunRequest): Promise<RunResult> {
  const client = await dial(request.connection, request.signal);
  return new Promise((resolve, reject) => {
    // Attach the listeners at once: a short command's exit can arrive together with sshd's reply that it has started.
    client.exec(request.command, (error, channel) =>
      error ? reject(error) : resolve(collect(channel, request)),
    );
  });
}

function collect(channel: ClientChannel, request: RunRequest): Promise<RunResult> {
  return new Promise((resolve, reject) => {
    const output = { stdout: [] as Buffer[], stderr: [] as Buffer[], both: [] as Buffer[] };
    const lines = new LineLog(request.log);
    let exit: Exit;
    const take = (stream: Stream) => (chunk: Buffer) => {
      output[stream].push(chunk);
      output.both.push(chunk);
      if (!request.logged[stream]) return;
      try {
        lines.write(chunk);
      } catch (error) {
        reject(error);
        channel.close();
      }
    };
    channel.on("data", take("stdout"));
    channel.stderr.on("data", take("stderr"));
    channel.on("exit", (code: number | null, signal?: string) => {
      exit = { code, signal };
    });
    channel.on("close", () => {
      lines.end();
      const text = (chunks: Buffer[]) => Buffer.concat(chunks).toString();
      const failure = describeExit(exit);
      if (failure)
        reject(new Error(`${failure}: running ${JSON.stringify(request.command)}:\n${text(output.both)}`));
      else resolve({ stdout: trimOne(text(output.stdout)), stderr: trimOne(text(output.stderr)) });
    });
    channel.end(request.stdin ?? "");
  });
}

function describeExit(exit: Exit): string | undefined {
  if (!exit) return "wait: remote command exited without exit status or exit signal";
  if (!exit.signal) return exit.code === 0 ? undefined : `Process exited with status ${exit.code}`;
  const name = exit.signal.replace(/^SIG/, "");
  const number = constants.signals[`SIG${name}` as NodeJS.Signals] ?? 0;
  return `Process exited with status ${128 + number} from signal ${name}`;
}

function trimOne(text: string): string {
  return text.replace(/\n$/, "");
}
