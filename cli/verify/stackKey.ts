import type { Target } from "../../core/toolCommand.ts";
import type { Finding } from "../health/finding.ts";
import { KEY_GUIDE, keyMismatch } from "../stack/secretsKey.ts";
import type { CloudResult } from "./cloud.ts";

/** Compares the key in the stack's file with the one that encrypts the exported state. */
export function checkStackKey(exported: string, target: Target): CloudResult {
  try {
    const mismatch = keyMismatch(exported, target);
    if (!mismatch) return { differences: [], unchecked: {} };
    const difference: Finding = {
      id: "state-key-differs",
      row: ["brought up", "the key that encrypts Pulumi's state", `${mismatch.file} has ${mismatch.inFile}`],
      problem: `the state has ${mismatch.inState}`,
      advice: `before any \`pulumi up\`, find out which is right (${KEY_GUIDE}). ${mismatch.fixes.join(" ")}`,
    };
    return { differences: [difference], unchecked: {} };
  } catch (error) {
    return { differences: [], unchecked: { "the state's key": (error as Error).message } };
  }
}
