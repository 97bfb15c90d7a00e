// What the controllers and the lab's API have answered in one state of a cluster.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StoredBackup } from "../../cli/backups/storage.ts";
import type { Google } from "../../cli/health/gatherEvidence.ts";
import { controllersIn, type StackController } from "../../cli/members/stackController.ts";
import type { ReadHistory, Run } from "../../cli/verify/refreshes.ts";
import { readAnswer } from "../../client/controller.ts";
import { ControllerError, type FailureKind } from "../../client/errors.ts";
import type { AnswerTo, Request } from "../../client/requests.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { differenceOf, patched } from "./difference.ts";

/** An answer of null stands for a resource that does not exist. */
export type Reply = { answer: unknown } | { error: string; kind?: FailureKind | undefined };

export interface Recording {
  now: string;
  /** By controller and request, in the order in which they were given. */
  controllers: Record<string, Reply[]>;
  /** By the resource's path, or the bucket's address. */
  google: Record<string, Reply>;
  /** What the commands read of the stack's resources, by type and name. */
  stack: Record<string, StateResource>;
  /** The first page of the stack's history. */
  history: Run[];
}

/** Everything that `status` and `verify` get from outside. */
export interface Sources {
  readonly state: readonly StateResource[];
  readonly controllers: readonly StackController[];
  readonly google: Google;
  readonly history: ReadHistory;
}

/** The other states' files hold only how they differ from this one. */
export const BASE = "healthy";

export const ANSWERS_DIR = join(import.meta.dirname, "answers");

export function readRecording(name: string): Recording {
  const stored = JSON.parse(readFileSync(join(ANSWERS_DIR, `${name}.json`), "utf8"));
  return name === BASE ? stored : (patched(readRecording(BASE), stored) as Recording);
}

export function writeRecording(name: string, recording: Recording): void {
  const stored = name === BASE ? recording : differenceOf(readRecording(BASE), recording);
  writeFileSync(join(ANSWERS_DIR, `${name}.json`), JSON.stringify(stored));
}

/** Returns every answer to a request, with the index of the controller that gave it. */
export function answersTo<R extends Request>(
  recording: Recording,
  request: R,
): { index: number; answer: AnswerTo<R> }[] {
  return Object.entries(recording.controllers)
    .filter(([question]) => question.endsWith(` ${request}`))
    .flatMap(([question, replies]) =>
      replies
        .filter((reply) => "answer" in reply)
        .map(({ answer }) => ({ index: Number(/\d+/.exec(question)), answer: answer as AnswerTo<R> })),
    );
}

/**
 * Gives the recorded answers again. The commands would take a question that was never recorded for a machine that does
 * not answer, so each one is added to `unrecorded`.
 */
export function replay(recording: Recording, unrecorded: string[]): Sources {
  const left = structuredClone(recording.controllers);
  const answerTo = (question: string, reply: Reply | undefined): unknown => {
    if (!reply) unrecorded.push(question);
    if (reply && "answer" in reply) return reply.answer ?? undefined;
    throw reply?.kind ? new ControllerError(reply.kind, reply.error) : new Error(reply?.error);
  };
  const ofGoogle = async (path: string) => answerTo(path, recording.google[path]);
  const state = Object.values(recording.stack);
  return {
    state,
    controllers: controllersIn(state).map(({ name, zone }) => ({
      name,
      zone,
      async ask(request, ..._input) {
        const question = `${name} ${request}`;
        return readAnswer(request, JSON.stringify(answerTo(question, left[question]?.shift())));
      },
      download: () => Promise.reject(new Error("no download was recorded")),
      readBackup: () => Promise.reject(new Error("no read of a backup was recorded")),
    })),
    google: {
      read: ofGoogle,
      storage: {
        async list(bucket) {
          const backups = (await ofGoogle(`gs://${bucket}`)) as StoredBackup[];
          return backups.map((backup) => ({ ...backup, time: new Date(backup.time) }));
        },
      },
    },
    history: async (page) => (page === 1 ? recording.history : []),
  };
}
