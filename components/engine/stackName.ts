import * as pulumi from "@pulumi/pulumi";
import { contentHash } from "../../core/controller/contentHash";
import { USE_TEST_HELPER } from "./mockRun";

/** Returns the current stack's full name, as a StackReference expects it. */
export function ownStack(): string {
  return `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
}

/** Returns a hash of the stack's name that is valid as a label value. */
export const ownStackLabel = () => contentHash([ownStack()]);

/**
 * The engine always names the organization, but `setMocks` as Pulumi's guide calls it does not.
 *
 * @throws Error that names the test helper, before anything has been registered.
 */
export function requireStackName(): void {
  try {
    ownStack();
  } catch (cause) {
    throw new Error(`EtcdCluster cannot tell which stack it is in. ${USE_TEST_HELPER}`, { cause });
  }
}
