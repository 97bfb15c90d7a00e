import { setImmediate } from "node:timers/promises";
import { type Network, requireNetworkKept } from "../../../../components/resources/network.ts";
import type { Plan } from "../../../../core/plan/plan.ts";

/** Whether the keys would go to Pulumi while the network is still waiting for its own turn. */
async function goesAheadOfNetwork(plan: Pick<Plan, "hasDisks" | "isFounded">): Promise<boolean> {
  const pending = { id: new Promise(() => undefined) };
  const network = { vpc: pending, subnet: pending } as unknown as Network;
  const controllers = plan.hasDisks ? [{ vm: {} }] : [];
  const kept = requireNetworkKept(network, Promise.resolve({ ...plan, controllers } as unknown as Plan));
  return Promise.race([kept.then(() => true), setImmediate(false)]);
}

test("the keys of an existing cluster wait for the network, even if the last outputs are gone", async () => {
  expect(await goesAheadOfNetwork({ hasDisks: true, isFounded: true })).toBe(false);
  expect(await goesAheadOfNetwork({ hasDisks: true, isFounded: false })).toBe(false);
});

test("the keys of a new cluster do not wait for the network", async () => {
  expect(await goesAheadOfNetwork({ hasDisks: false, isFounded: false })).toBe(true);
});
