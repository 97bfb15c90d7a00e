import type { Target } from "../../core/toolCommand";
import { configValue } from "../stack";

/** The stack file's `restoreFrom`. A file that cannot be read must not hide the cluster's health during an incident. */
export function configuredBackup(target: Target): string {
  // With several clusters in one stack, the setting may be another cluster's.
  if (target.cluster) return "";
  try {
    return configValue(target, "restoreFrom");
  } catch {
    return "";
  }
}
