import { needs } from "../../needs";
import { type Scenario, scenariosOf } from "../../simulation/changes";
import { stopPython } from "../../simulation/phases";
import { type Bounds, sample, searchAll } from "../../simulation/search";

// The part of the simulation that fits into a minute. `npm run simulate` has the rest: docs/develop/simulation.md.
// scripts/break_safety_conditions.py shows that it can fail, and selects these tests by name.

const { test } = needs("Linux", "python3");

afterAll(stopPython);

const withThreeMembers = (...changes: string[]) =>
  changes.map(
    (change) => scenariosOf(3).find(({ name }) => name === `${change}, with 3 members`) as Scenario,
  );

async function expectPromiseKept(scenario: Scenario, bounds: Partial<Bounds>): Promise<void> {
  const { states, failures } = await searchAll(scenario, {
    earlyFaults: 0,
    faults: 0,
    kills: 0,
    runs: 1,
    ...bounds,
  });
  expect(failures.join("\n")).toBe("");
  // The search would also pass if it never got anywhere.
  expect(states).toBeGreaterThan(50);
}

describe("the promise holds", () => {
  test.each([1, 3].flatMap(scenariosOf))("with a fault and a kill at any moment of $name", (scenario) =>
    expectPromiseKept(scenario, { faults: 1, kills: 1 }),
  );

  test.each(
    withThreeMembers(
      "no change",
      "a setting that restarts etcd",
      "a machine type",
      "a data disk type",
      "two members fewer",
      "a transform that stops the VMs",
      "--replace of all VMs",
      "--replace of all data disks",
    ),
  )("with two faults before $name", (scenario) => expectPromiseKept(scenario, { earlyFaults: 2 }));

  test.each(withThreeMembers("--replace of one data disk"))(
    "with two faults before two attempts at $name",
    (scenario) => expectPromiseKept(scenario, { earlyFaults: 2, runs: 2 }),
  );

  test.each([1, 3, 5, 7])("in random walks with more faults, in a cluster of %i", async (size) => {
    const bounds = { earlyFaults: 0, faults: 4, kills: 2, runs: 3 };
    const failures: string[] = [];
    for (const scenario of scenariosOf(size))
      failures.push(...(await sample(scenario, bounds, 70, size)).failures);
    expect(failures.join("\n")).toBe("");
  });
});
