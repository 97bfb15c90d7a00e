// Reads the settings with which a stack was deployed from Pulumi's history. All of them include their secrets.

import { z } from "zod";
import { jsonOf } from "../../core/json.ts";
import type { Target } from "../../core/toolCommand.ts";
import { pulumi } from "../pulumi.ts";

/** By key, such as `gcp:project`. A list or a map is JSON. It includes the defaults from Pulumi.yaml. */
const Config = z.record(z.string(), z.object({ value: z.string() }));
export type Config = z.infer<typeof Config>;

const Run = z.object({
  kind: z.string(),
  result: z.string(),
  startTime: z.iso.datetime(),
  environment: z.record(z.string(), z.string()).nullish(),
  /** The number of resources by operation, such as `same` or `update`. */
  resourceChanges: z.record(z.string(), z.number()).nullish(),
  config: Config,
});
type Run = z.infer<typeof Run>;

/** The two are the same unless someone has deployed by hand since GitHub last did. */
export interface Deployments {
  readonly newest: Pick<Run, "startTime" | "config">;
  readonly newestByGitHub: Pick<Run, "config">;
}

/** Undefined if GitHub has never deployed the stack. It reads page by page, because each run is a file in the bucket. */
export function readDeployments(target: Target): Deployments | undefined {
  let newest: Run | undefined;
  for (let page = 1; ; page++) {
    const runs = read(z.array(Run), target, ["stack", "history", "--page-size=20", `--page=${page}`]);
    if (runs.length === 0) return undefined;
    for (const run of runs.filter(({ kind }) => kind === "update")) {
      if (hasDeployed(run)) newest ??= run;
      // Even an update by GitHub that has counted no change may have stopped a VM, and been rolled back by hand.
      if (newest && run.environment?.["ci.system"] === "GitHub Actions")
        return { newest, newestByGitHub: run };
    }
  }
}

/** The settings that a run of this checkout would have. */
export function readOwnConfig(target: Target): Config {
  return read(Config, target, ["config"]);
}

/**
 * An update that was refused records its settings without applying them. In an incident, an update often closes a range
 * and then fails on a member that is down, so that one counts.
 */
function hasDeployed({ result, resourceChanges }: Run): boolean {
  const hasChanged = ["create", "update", "replace", "delete"].some((op) => resourceChanges?.[op]);
  return result === "succeeded" || hasChanged;
}

function read<T>(schema: z.ZodType<T>, target: Target, words: readonly string[]): T {
  const { data } = schema.safeParse(jsonOf(pulumi(target, [...words, "--json", "--show-secrets"])));
  // The parser's own error could quote a secret.
  if (!data) throw new Error(`\`pulumi ${words.join(" ")}\` printed something unexpected`);
  return data;
}
