// Runs `verify --format json` on a lab's stack, and records what it is told. record.ts starts this in the lab's network.
//
// Usage: verifyAndRecord.ts FILE [DIRECTORY], where the directory has programs that replace the lab's.

import { writeFileSync } from "node:fs";
import { runVerify } from "../../cli/commands/verify.ts";
import { googleFor } from "../../cli/health/gatherEvidence.ts";
import { controllersIn, type StackController } from "../../cli/members/stackController.ts";
import { openStack } from "../../cli/stack/index.ts";
import { stackHistory } from "../../cli/verify/refreshes.ts";
import type { ControllerError } from "../../client/errors.ts";
import { engineEnvironment } from "../../lab/commands/shared/engine.ts";
import type { Recording, Reply } from "./recording.ts";
import { excerptOf, withoutKeys } from "./stackExcerpt.ts";

const OPTIONS = { stack: "lab", format: "json" } as const;

async function noted<T>(answer: Promise<T>, note: (reply: Reply) => unknown): Promise<T> {
  await answer.then(
    (value) => note({ answer: value ?? null }),
    ({ message, kind }: ControllerError) => note({ error: message, kind }),
  );
  return answer;
}

async function main(file: string, programs?: string): Promise<void> {
  process.env = engineEnvironment();
  if (programs) process.env.PATH = `${programs}:${process.env.PATH}`;
  const state = openStack(OPTIONS);
  const runs = await stackHistory(OPTIONS)(1);
  const ofControllers: Recording["controllers"] = {};
  const ofGoogle: Recording["google"] = {};

  const controllers = controllersIn(state).map(
    (controller): StackController => ({
      name: controller.name,
      zone: controller.zone,
      download: (path) => controller.download(path),
      readBackup: (read, streams) => controller.readBackup(read, streams),
      ask: (request, ...rest) =>
        noted(controller.ask(request, ...rest), (reply) => {
          const question = `${controller.name} ${request}`;
          ofControllers[question] = [...(ofControllers[question] ?? []), reply];
        }),
    }),
  );
  const askGoogle = <T>(path: string, answer: Promise<T>) =>
    noted(answer, (reply) => Object.assign(ofGoogle, { [path]: reply }));
  const { read, storage } = googleFor(state);
  const google = {
    read: (path: string) => askGoogle(path, read(path)),
    storage: { list: (bucket: string) => askGoogle(`gs://${bucket}`, storage.list(bucket)) },
  };
  await runVerify(OPTIONS, state, controllers, google, stackHistory(OPTIONS));

  const sorted = <T>(entries: Record<string, T>) =>
    Object.fromEntries(Object.entries(entries).sort(([a], [b]) => a.localeCompare(b)));
  const recording: Recording = {
    now: new Date().toISOString(),
    controllers: sorted(ofControllers),
    google: sorted(ofGoogle),
    stack: excerptOf(state),
    // A run's environment names the machine and the commit. Nothing before the last `up` is read.
    history: runs
      .slice(0, runs.findIndex(({ kind, result }) => kind === "update" && result === "succeeded") + 1)
      .map(({ environment, ...run }) => run),
  };
  writeFileSync(file, JSON.stringify(recording, withoutKeys));
}

void main(process.argv[2] ?? "", process.argv[3]);
