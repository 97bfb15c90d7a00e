// Reads the engine's events of a `pulumi up` from stdin, and prints the program's own warnings for the job's summary.
// The other events can hold secrets, so nothing else may be printed, not even a line that cannot be parsed.

import { createInterface } from "node:readline";
import { COMMAND_TYPE } from "../core/controller/phases.ts";
import { warningsIn } from "../core/controller/warnings.ts";
import { at, jsonOf, record } from "../core/json.ts";
import { printableLines } from "../core/printable.ts";
import { parseUrn } from "../core/urn.ts";

function warningsOf(event: unknown): string[] {
  const { severity, urn, message } = record(at(event, "diagnosticEvent"));
  // A warning without a resource may be a provider's. The program's are about the plan, and are in the preview's report.
  if (typeof urn !== "string" || typeof message !== "string") return [];
  const { type } = parseUrn(urn);
  if (severity === "warning" && type.startsWith("etcd-on-gce:")) return [printableLines(message.trimEnd())];
  // A phase that fails has its warnings only in its error, which never includes those of an earlier run.
  return severity === "error" && type === COMMAND_TYPE ? warningsIn(message, new Date(0)) : [];
}

const printed = new Set<string>();
createInterface({ input: process.stdin }).on("line", (line) => {
  for (const warning of warningsOf(jsonOf(line))) {
    if (!printed.has(warning)) console.log(warning);
    printed.add(warning);
  }
});
