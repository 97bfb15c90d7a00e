import { createWriteStream } from "node:fs";
import { createRequire } from "node:module";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { renderNodeBundle } from "../core/controller/nodeBundle.ts";
import { renderSentRun } from "../core/controller/phases.ts";
import { isObject, jsonOf } from "../core/json.ts";
import { type BackupRead, type ReaderStreams, type RunningReader, startReader } from "./backupReader.ts";
import { ControllerError, controllerText, describeReason } from "./errors.ts";
import { programFiles } from "./remoteFiles.ts";
import type { AnswerTo, Failure, InputOf, REQUESTS, Request } from "./requests.ts";
import type { Access } from "./ssh/access.ts";
import { runSsh, withKeepalive } from "./ssh/client.ts";
import { commandFailure, SSH_FAILED, STDERR_TAIL_CHARS, sshFailure } from "./ssh/failure.ts";
import { OUTPUT_BEGINS, skipLoginOutput, withOutputMarked } from "./ssh/loginOutput.ts";
import { ROOT_SHELL, runOnNode } from "./ssh/runOnNode.ts";

/** What every request tells a controller about itself and its cluster. */
export interface Identity {
  readonly name: string;
  readonly version: string;
  /** etcd's `--initial-cluster`. */
  readonly members: string;
}

/** A request's input, which may be left out if it has no fields, and a time limit to use instead of the request's own. */
export type AskArguments<R extends Request> =
  Record<string, never> extends InputOf<R>
    ? [input?: InputOf<R>, limitS?: number]
    : [input: InputOf<R>, limitS?: number];

/** A controller, as the program and the commands talk to it. Each method rejects with a {@link ControllerError}. */
export interface ControllerClient {
  readonly name: string;
  /** Sends one of {@link REQUESTS}. The answer has been checked, and every text in it is safe to print. */
  ask<R extends Request>(request: R, ...rest: AskArguments<R>): Promise<AnswerTo<R>>;
  /** Saves the member's data in a new file that only this user can read. */
  download(path: string): Promise<void>;
  /** Starts etcdctl on a temporary copy of a backup. The controller removes the copy when the connection closes. */
  readBackup(read: BackupRead, streams: ReaderStreams): Promise<RunningReader>;
}

/** Talks to a controller over SSH, with one connection for each request. */
export class SshController implements ControllerClient {
  private readonly identity: Identity;
  private readonly access: () => Access | Promise<Access>;
  readonly name: string;

  /** @param access is called for each request, because a VM's address and user can change during a run. */
  constructor(identity: Identity, access: () => Access | Promise<Access>) {
    this.identity = identity;
    this.access = access;
    this.name = identity.name;
  }

  async ask<R extends Request>(request: R, ...[input, limitS]: AskArguments<R>): Promise<AnswerTo<R>> {
    const script = requestScript(request, { ...this.identity, ...input });
    const limitMs = (limitS ?? schemas().REQUESTS[request].limitS) * 1000;
    const { stdout, stderr, status } = await runOnNode(await this.access(), script, limitMs);
    if (status !== 0) throw readFailure(stdout) ?? commandFailure(stderr);
    return readAnswer(request, stdout);
  }

  /** There is no time limit, because a large database can take long. A dead connection ends the download. */
  async download(path: string): Promise<void> {
    const access = withKeepalive(await this.access());
    let stderr = "";
    let saving: Promise<Error | undefined> | undefined;
    const status = await runSsh(access, [ROOT_SHELL], "pipe", (ssh) => {
      // If ssh exits before it has read the script, its exit code and stderr say why.
      ssh.stdin
        ?.on("error", () => undefined)
        .end(withOutputMarked(requestScript("send-data", this.identity)));
      ssh.stderr?.on("data", (text: Buffer) => (stderr = (stderr + text).slice(-STDERR_TAIL_CHARS)));
      const file = createWriteStream(path, { flags: "wx", mode: 0o600 });
      saving = pipeline(ssh.stdout as Readable, skipLoginOutput, file).then(
        () => undefined,
        (error: Error) => {
          ssh.kill();
          return error;
        },
      );
    });
    const writeError = await saving;
    if (writeError) throw new ControllerError("local", writeError.message);
    if (status !== 0) throw status === SSH_FAILED ? sshFailure(stderr, access) : commandFailure(stderr);
  }

  async readBackup(read: BackupRead, streams: ReaderStreams): Promise<RunningReader> {
    const script = requestScript("read-backup", { ...this.identity, ...read, readyLine: OUTPUT_BEGINS });
    return startReader(await this.access(), script, streams);
  }
}

/** Returns the script for one request. It includes the whole node program, because the installed one may be older. */
export function requestScript(request: Request | "send-data" | "read-backup", document: object): string {
  return renderNodeBundle(programFiles(), renderSentRun(request, document));
}

/** Checks and sanitises what a controller has printed. @throws ControllerError unless it is an answer to this request. */
export function readAnswer<R extends Request>(request: R, stdout: string): AnswerTo<R> {
  const json = jsonOf(stdout);
  if (!isObject(json)) throw new ControllerError("invalid-answer", "its answer was cut off, or is not JSON");
  const { data, error } = schemas().REQUESTS[request].answer.safeParse(sanitised(json));
  if (!error) return data as AnswerTo<R>;
  const [issue] = error.issues;
  throw new ControllerError(
    "invalid-answer",
    `its answer is not valid: ${issue?.path.join(".")}: ${issue?.message}`,
  );
}

/** Returns nothing if the program on the controller did not start, or was killed. */
function readFailure(stdout: string): ControllerError | undefined {
  const reason = schemas().Failure.safeParse(jsonOf(stdout)).data?.error;
  return reason && new ControllerError("failed", describeReason(reason), reason.code);
}

/** Loads the schemas on first use. A preview or an `up` without changes asks nothing, and loading zod would slow them down. */
function schemas(): { REQUESTS: typeof REQUESTS; Failure: typeof Failure } {
  return createRequire(import.meta.url)("./requests.ts");
}

/** No answer is nested deeply, so the depth is limited to keep a malformed one from overflowing the stack. */
function sanitised(value: unknown, depthLeft = 10): unknown {
  if (depthLeft === 0) return undefined;
  if (typeof value === "string") return controllerText(value);
  if (Array.isArray(value)) return value.map((each) => sanitised(each, depthLeft - 1));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [controllerText(key), sanitised(each, depthLeft - 1)]),
  );
}
