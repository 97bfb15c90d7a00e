// What `init` has read about a resource's IAM policy, and about the login's access to it.

import type { Policy } from "../../iamPolicy.ts";
import { type Fact, observed } from "../../preflight/fact.ts";
import type { IamResource } from "../../preflight/iam.ts";
import type { Facts } from "../facts/facts.ts";

export function policyOf(facts: Pick<Facts, "policies">, { label }: IamResource): Fact<Policy> {
  return observed(facts.policies[label], `The policy of ${label}`);
}

export function permissionsOn(facts: Facts, { label }: IamResource): Fact<readonly string[]> {
  return observed(facts.permissions[label], `Your access to ${label}`);
}
