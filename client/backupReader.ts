// The client's end of remote/requests/read_backup.py.

import type { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { shellQuote } from "../core/controller/shell.ts";
import { exitCodeFor } from "./interruption.ts";
import type { Access } from "./ssh/access.ts";
import { runSsh, withKeepalive } from "./ssh/client.ts";
import { commandFailure, SSH_FAILED, STDERR_TAIL_CHARS, sshFailure } from "./ssh/failure.ts";
import { skipLoginOutput } from "./ssh/loginOutput.ts";

/** A run of etcdctl on a copy of a backup. */
export interface BackupRead {
  readonly backup: string;
  readonly sizeBytes: number;
  /** The release of etcd that wrote the backup. */
  readonly version: string;
  /** etcdctl's arguments. */
  readonly words: readonly string[];
}

/** etcdctl's streams. None of them is used before etcdctl starts, so a failed attempt can be repeated. */
export interface ReaderStreams {
  readonly stdin: Readable | undefined;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** etcdctl has started, and the controller no longer needs the bucket. */
export interface RunningReader {
  /** etcdctl's exit code, or 255 if the connection was lost. */
  readonly exitCode: Promise<number>;
}

/**
 * Runs a script that prints `OUTPUT_BEGINS` when it starts etcdctl.
 *
 * @throws ControllerError if the script ends before that.
 */
export function startReader(access: Access, script: string, streams: ReaderStreams): Promise<RunningReader> {
  const { promise, resolve, reject } = Promise.withResolvers<RunningReader>();
  // The script is the start of stdin, and the rest is for etcdctl.
  const shell = `exec 3<&0; head -c ${Buffer.byteLength(script)} | bash -s`;
  let log = "";
  let hasStarted = false;
  let isOutputClosed = false;
  let copying: Promise<void> | undefined;

  const status = runSsh(withKeepalive(access), [`sudo bash -c ${shellQuote(shell)}`], "pipe", (ssh) => {
    const { stdin, stdout, stderr } = ssh as { stdin: Writable; stdout: Readable; stderr: Readable };
    // If ssh exits before it has read its input, its exit code and stderr say why.
    stdin.on("error", () => undefined).write(script);
    stderr.on("data", (text: Buffer) => {
      if (hasStarted) streams.stderr.write(text);
      else log = (log + text).slice(-STDERR_TAIL_CHARS);
    });
    const onStart = () => {
      hasStarted = true;
      streams.stderr.write(log);
      if (streams.stdin) streams.stdin.pipe(stdin);
      else stdin.end();
      resolve({ exitCode });
    };
    async function* etcdctlOutput(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
      // The first chunk follows the marker at once, even if it is empty.
      for await (const chunk of skipLoginOutput(chunks)) {
        if (!hasStarted) onStart();
        yield chunk;
      }
    }
    copying = pipeline(stdout, etcdctlOutput, streams.stdout, { end: false }).catch(() => {
      isOutputClosed = true;
      ssh.kill();
    });
  });

  const exitCode: Promise<number> = status.then(async (code) => {
    await copying;
    if (!hasStarted) throw code === SSH_FAILED ? sshFailure(log, access) : commandFailure(log);
    // An open stdin would keep this process alive.
    streams.stdin?.destroy();
    return isOutputClosed ? exitCodeFor("SIGPIPE") : code;
  });
  exitCode.catch(reject);
  return promise;
}
