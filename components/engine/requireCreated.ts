import * as pulumi from "@pulumi/pulumi";
import { STOPPED_TITLE } from "../../core/plan/messages.ts";
import { parseUrn } from "../../core/urn.ts";
import { endRun } from "./endRun.ts";

/**
 * Passes on an output of a key or certificate, and fails the run if `--target` or `--exclude` kept Pulumi from creating
 * it. The outputs of such a resource are undefined, whatever their type says.
 */
export function requireCreated(
  resource: pulumi.Resource,
  output: pulumi.Output<string>,
): pulumi.Output<string> {
  return pulumi.all([resource.urn, output]).apply(async ([urn, value]) => {
    const problem = `${parseUrn(urn).name} does not exist yet, and --target or --exclude keeps Pulumi from creating it`;
    return value ?? endRun(`${STOPPED_TITLE}\n${problem}. Run \`pulumi up\` without these flags`);
  });
}
