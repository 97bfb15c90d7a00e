// Reads the IAM policies, and tests the permissions, on which a run's grants depend.

import { absent } from "../../preflight/fact.ts";
import { type IamResource, onBucket } from "../../preflight/iam.ts";
import { observePermissions } from "../../preflight/lookUps.ts";
import type { Login } from "../../preflight/tools.ts";
import { isMissing } from "../decide/answers/missingResources.ts";
import type { Situation } from "../decide/answers/situation.ts";
import type { Facts } from "../facts/facts.ts";
import { observePolicy } from "./google.ts";
import { permissionTests, policiesNeeded } from "./iamQuestions.ts";

/** A policy that an earlier round has read is not read again. */
export async function observeIam(
  situation: Situation,
  login: Login,
): Promise<Pick<Facts, "policies" | "permissions">> {
  const { facts, backupChoice } = situation;
  const { bucket } = backupChoice;
  const policies = { ...facts.policies };
  const readPolicies = (resources: readonly IamResource[]) =>
    Promise.all(
      [...new Map(resources.map((on) => [on.label, on])).values()].map(async (on) => {
        const flags =
          bucket && on.label === onBucket(bucket.bucket).label ? [`--project=${bucket.project}`] : [];
        policies[on.label] ??= isMissing(situation, on) ? absent() : await observePolicy(on, ...flags);
      }),
    );
  const tests = permissionTests(situation);
  const [permissions] = await Promise.all([
    observePermissions(login, tests),
    readPolicies(policiesNeeded(situation)),
  ]);
  // If only gcloud can reach Google, a resource's policy has to stand in for the test.
  const untested = tests.filter(({ on }) => permissions[on.label]?.state !== "known");
  await readPolicies(untested.map(({ on }) => on).filter(({ api }) => api !== "cloudresourcemanager"));
  return { policies, permissions };
}
