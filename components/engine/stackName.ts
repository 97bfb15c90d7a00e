import * as pulumi from "@pulumi/pulumi";
import { contentHash } from "../../core/controller/contentHash.ts";

/** Returns the current stack's full name, as a StackReference expects it. */
export function ownStack(): string {
  return `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
}

/** Returns a hash of the stack's name that is valid as a label value. */
export const ownStackLabel = () => contentHash([ownStack()]);
