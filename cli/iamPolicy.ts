import { z } from "zod";

/** An IAM policy as `get-iam-policy` prints it. A condition is kept whole, so that the policy can be written back. */
export const Policy = z.object({
  bindings: z
    .array(z.object({ role: z.string(), members: z.array(z.string()), condition: z.unknown().optional() }))
    .optional(),
  etag: z.string().optional(),
});
export type Policy = z.infer<typeof Policy>;

/** One member's role in a policy. */
export interface Binding {
  readonly role: string;
  readonly member: string;
}

interface Reading {
  /** Whether a binding with a condition counts. Conditions are never evaluated, so it may or may not grant anything. */
  readonly countConditional: boolean;
}

/** Who has which role in a resource's own policy. Members of groups and inherited roles do not show. */
export function bindingsIn({ bindings = [] }: Policy, { countConditional }: Reading): Binding[] {
  return bindings
    .filter(({ condition }) => countConditional || !condition)
    .flatMap(({ role, members }) => members.map((member) => ({ role, member })));
}

/** Ignores the member's case, because Google may spell an address differently from the user. */
export function hasBinding(policy: Policy, { role, member }: Binding, reading: Reading): boolean {
  return bindingsIn(policy, reading).some(
    (one) => one.role === role && one.member.toLowerCase() === member.toLowerCase(),
  );
}
