// Turns raw recordings into the files in answers/. record.ts does this after each state.
//
// Usage: store.ts DIRECTORY, to do it again for every raw recording there, after a change in normalise/.

import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { mock } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { execa } from "execa";
import { gatherEvidence } from "../../cli/health/gatherEvidence.ts";
import { statusReport } from "../../cli/status/report.ts";
import { normalised } from "./normalise/index.ts";
import { ANSWERS_DIR, BASE, type Recording, replay, writeRecording } from "./recording.ts";

export function readRaw(rawDir: string, name: string): Recording {
  return JSON.parse(readFileSync(join(rawDir, `${name}.json`), "utf8"));
}

/** @throws Error if `status` would conclude something else from the fixed values than from the real ones. */
export async function store(name: string, raw: Recording): Promise<void> {
  const recording = normalised(raw);
  const [real, fixed] = [await conclusionsFrom(raw), await conclusionsFrom(recording)];
  if (!isDeepStrictEqual(real, fixed))
    throw new Error(
      `normalising ${name} changes what status finds from ${real.join(", ")} to ${fixed.join(", ")}`,
    );
  writeRecording(name, recording);
}

export async function formatAnswers(): Promise<void> {
  await execa("biome", ["format", "--write", ANSWERS_DIR], { preferLocal: true });
}

async function conclusionsFrom(recording: Recording): Promise<string[]> {
  const { state, controllers, google } = replay(recording, []);
  mock.timers.enable({ apis: ["Date"], now: new Date(recording.now) });
  try {
    const { members, notices } = statusReport(
      await gatherEvidence({ stack: "lab" }, state, controllers, google),
    );
    return [
      ...members.map(({ name, health }) => `${name} ${health}`),
      ...notices.map(({ id, severity, member }) => `${id} (${severity}) on ${member ?? "the cluster"}`),
    ];
  } finally {
    mock.timers.reset();
  }
}

if (import.meta.main) {
  const [rawDir] = process.argv.slice(2);
  if (!rawDir) throw new Error("name the directory of raw recordings that record.ts has printed");
  const names = readdirSync(rawDir).map((file) => basename(file, ".json"));
  // The other states are stored as differences from the base, so it has to be written first.
  for (const name of names.sort((a, b) => Number(b === BASE) - Number(a === BASE)))
    await store(name, readRaw(rawDir, name));
  await formatAnswers();
}
