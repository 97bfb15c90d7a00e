// Replaces whatever varies between two recordings of one state with fixed values.

import type { Recording } from "../recording.ts";
import { fixCloud } from "./cloud.ts";
import { withFixedIds } from "./ids.ts";
import { fixNumbers } from "./numbers.ts";
import { fixTimes } from "./times.ts";

export function normalised(raw: Recording): Recording {
  const recording = structuredClone(raw);
  fixTimes(recording);
  fixNumbers(recording);
  fixCloud(recording);
  return withFixedIds(recording);
}
