import * as pulumi from "@pulumi/pulumi";
import { requireExport } from "../../../../components/outputs/requireExport.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, runningCluster, settingsOf } from "../../core/plan/cases.ts";
import { previewOf } from "../preview.ts";

const MISSING = expect.stringContaining("does not export the output vmFingerprints");

/** Previews a program whose only export is unknown, and so may or may not wrap the cluster's outputs. */
async function previewUnknownExport(observed: Observed) {
  const { error, warnings } = await previewOf(() => {
    requireExport("etcd", "", Promise.resolve(planOf(observed, settingsOf())));
    return { etcd: pulumi.output(pulumi.unknown) };
  });
  return { error, warnings };
}

test.each<[string, Observed]>([
  ["a running cluster", runningCluster()],
  ["the retry of a first run, which has disks but no outputs", { ...runningCluster(), last: undefined }],
  ["a cluster that has lost all its disks", { ...NOTHING, last: runningCluster().last }],
])("an export that the preview cannot see causes only a warning for %s", async (_, observed) => {
  expect(await previewUnknownExport(observed)).toEqual({ error: undefined, warnings: [MISSING] });
});

test("an export that the preview cannot see is refused for a new cluster", async () => {
  expect(await previewUnknownExport(NOTHING)).toEqual({ error: MISSING, warnings: [] });
});
