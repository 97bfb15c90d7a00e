import { gcloudJson } from "../../gcloud";
import { isNotFound } from "../../preflight/googleErrors";
import type { IamResource } from "../../preflight/iam";

/** One member's role in a policy. */
export interface Binding {
  readonly role: string;
  readonly member: string;
}

/** Reads a resource's own policy. A resource that is yet to be created has no bindings. */
export async function readBindings({ gcloudGroup, gcloudArgs }: IamResource): Promise<Binding[]> {
  type Policy = { readonly bindings?: readonly { role: string; members: string[] }[] };
  try {
    const { bindings = [] } = await gcloudJson<Policy>(
      ...gcloudGroup.split(" "),
      "get-iam-policy",
      ...gcloudArgs,
    );
    return bindings.flatMap(({ role, members }) => members.map((member) => ({ role, member })));
  } catch (error) {
    if (isNotFound(error as Error)) return [];
    throw error;
  }
}
