import * as pulumi from "@pulumi/pulumi";
import { RUN_PROGRAM_ADVICE, STOPPED_TITLE } from "../../core/plan/messages.ts";
import { parseUrn } from "../../core/urn.ts";
import { endRun } from "./endRun.ts";
import { settled } from "./settled.ts";

/**
 * Fails an `up` in which a resource has unknown outputs. Pulumi reports a resource that it was told to leave out just
 * like one that it has skipped after a failure, so the message names both causes.
 */
export function endForUnknown(resource: string, consequence: string): Promise<never> {
  return endRun(
    `${STOPPED_TITLE}\nA step has failed under --continue-on-error, or --target or --exclude keeps Pulumi from creating ` +
      `${resource}. ${consequence}. Fix any error above, and run \`pulumi up\` without these flags. ${RUN_PROGRAM_ADVICE}`,
  );
}

/**
 * Passes on an output of a key or certificate, and fails an `up` that has not created it. The outputs of such a resource
 * are unknown, or with older versions of Pulumi undefined, whatever their type says.
 */
export function requireCreated(
  resource: pulumi.Resource,
  output: pulumi.Output<string>,
): pulumi.Output<string> {
  const checked = resource.urn.apply(async (urn) => {
    const { isKnown, value } = await settled(output);
    const isMissing = isKnown ? value === undefined : !pulumi.runtime.isDryRun();
    if (isMissing)
      await endForUnknown(parseUrn(urn).name, "The resources that depend on it were not changed");
  });
  return pulumi.all([output, checked]).apply(([value]) => value);
}
