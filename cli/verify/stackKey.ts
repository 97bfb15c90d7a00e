import type { Target } from "../../core/toolCommand";
import { KEY_GUIDE, keyMismatch } from "../stack/secretsKey";
import type { LocatedDifference } from "./checks";
import type { CloudResult } from "./cloud";
import { CLUSTER } from "./healthRows";

/** Compares the key in the stack's file with the one that encrypts the exported state. */
export function checkStackKey(exported: string, target: Target): CloudResult {
  try {
    const mismatch = keyMismatch(exported, target);
    if (!mismatch) return { differences: [], unchecked: {} };
    const difference: LocatedDifference = {
      id: "state-key-differs",
      where: CLUSTER,
      check: "brought up",
      what: "the key that encrypts Pulumi's state",
      declared: `${mismatch.file} has ${mismatch.inFile}`,
      found: `the state has ${mismatch.inState}`,
      fix: `before any \`pulumi up\`, find out which is right (${KEY_GUIDE}). ${mismatch.fixes.join(" ")}`,
    };
    return { differences: [difference], unchecked: {} };
  } catch (error) {
    return { differences: [], unchecked: { "the state's key": (error as Error).message } };
  }
}
