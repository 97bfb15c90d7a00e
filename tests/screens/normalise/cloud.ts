// What varies in Google's answers and in the stack, apart from times and IDs.

import { record } from "../../../core/json.ts";
import type { Recording } from "../recording.ts";

const USUAL_MACHINE_TYPE = "n2-standard-4";

export function fixCloud(recording: Recording): void {
  for (const [path, reply] of Object.entries(recording.google)) {
    const answer = "answer" in reply ? record(reply.answer) : {};
    // `verify` only checks that it may read a console.
    if (path.endsWith("/serialPort") && answer.contents) Object.assign(answer, { contents: "<console>" });
    // The lab lists resources in the order of their creation, and Pulumi creates them in parallel.
    if (Array.isArray(answer.items)) answer.items.sort((a, b) => a.name.localeCompare(b.name));
  }
  // Only a refresh's counts are read. Those of an `up` depend on how the previous state was repaired.
  for (const run of recording.history) if (run.kind !== "refresh") delete run.resourceChanges;

  // Some repairs leave the cluster on larger VMs. A rolling change reaches the last controller last.
  const machineType = recording.stack[lastVmIn(recording)]?.inputs.machineType;
  const fixed = (_key: string, value: unknown) => {
    if (typeof value === "string") return value.replace(new RegExp(`\\b${machineType}$`), USUAL_MACHINE_TYPE);
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    return isObject
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)))
      : value;
  };
  recording.google = JSON.parse(JSON.stringify(recording.google), fixed);
  recording.stack = JSON.parse(JSON.stringify(recording.stack), fixed);
}

function lastVmIn({ stack }: Recording): string {
  const vms = Object.keys(stack).filter((key) => key.startsWith("gcp:compute:Instance "));
  return vms.sort().at(-1) ?? "";
}
