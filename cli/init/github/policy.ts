import { type Binding, bindingsIn } from "../../iamPolicy.ts";
import { isNotFound } from "../../preflight/googleErrors.ts";
import { type IamResource, readPolicy } from "../../preflight/iam.ts";

/** A resource that is yet to be created has no bindings. */
export async function readBindings(resource: IamResource): Promise<Binding[]> {
  try {
    // The audit must see every grant that could let a job in, and `init` must not widen one that has been restricted.
    return bindingsIn(await readPolicy(resource), { countConditional: true });
  } catch (error) {
    if (isNotFound(error as Error)) return [];
    throw error;
  }
}
