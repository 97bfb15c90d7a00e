import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Target } from "../../core/toolCommand.ts";
import { configValue } from "../stack/index.ts";
import { progress } from "../terminal.ts";

/** The stack file's `restoreFrom`. A file that cannot be read must not hide the cluster's health during an incident. */
export function configuredBackup(target: Target): string {
  // With several clusters in one stack, the setting may be another cluster's.
  if (target.cluster) return "";
  const path = target.configFile && resolve(target.cwd ?? ".", target.configFile);
  if (path && !existsSync(path)) {
    progress(
      `warning: --config-file: ${path} does not exist, so restoreFrom was not checked. ` +
        "Run this command with the right path before you follow its advice.",
    );
    return "";
  }
  try {
    return configValue(target, "restoreFrom");
  } catch {
    return "";
  }
}
