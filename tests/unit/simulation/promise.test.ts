import { needs } from "../../needs.ts";
import { IS_SAMPLE } from "../../sample.ts";
import { type Scenario, scenariosOf } from "../../simulation/changes.ts";
import { stopPython } from "../../simulation/phases.ts";
import { type Bounds, sample, searchAll } from "../../simulation/search.ts";

// The part of the simulation that fits into a minute. `npm run simulate` has the rest: docs/develop/simulation.md.
// scripts/break_safety_conditions.py shows that even its sample can fail, and selects these tests by name.

const { test } = needs("Linux", "python3");

afterAll(stopPython);

const withThreeMembers = (...changes: string[]) =>
  changes.map(
    (change) => scenariosOf(3).find(({ name }) => name === `${change}, with 3 members`) as Scenario,
  );

/** All of the scenarios, or in a sample only those with these names. */
function sampleOf(scenarios: Scenario[], ...names: string[]): Scenario[] {
  const unknown = names.filter((name) => !scenarios.some((scenario) => scenario.name === name));
  if (unknown.length > 0) throw new Error(`there is no scenario named ${unknown.join(" or ")}`);
  return scenarios.filter(({ name }) => !IS_SAMPLE || names.includes(name));
}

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
  test.each(
    sampleOf(
      [1, 3].flatMap(scenariosOf),
      "a data disk type, with 1 member",
      "a setting that restarts etcd, with 3 members",
      "a machine type, with 3 members",
      "a data disk type, with 3 members",
    ),
  )("with a fault and a kill at any moment of $name", (scenario) =>
    expectPromiseKept(scenario, { faults: 1, kills: 1 }),
  );

  test.each(
    sampleOf(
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
      "a machine type, with 3 members",
    ),
  )("with two faults before $name", (scenario) => expectPromiseKept(scenario, { earlyFaults: 2 }));

  test.each(withThreeMembers("--replace of one data disk"))(
    "with two faults before two attempts at $name",
    (scenario) => expectPromiseKept(scenario, { earlyFaults: 2, runs: 2 }),
  );

  if (IS_SAMPLE) return;

  test.each([1, 3, 5, 7])("in random walks with more faults, in a cluster of %i", async (size) => {
    const bounds = { earlyFaults: 0, faults: 4, kills: 2, runs: 3 };
    const failures: string[] = [];
    for (const scenario of scenariosOf(size))
      failures.push(...(await sample(scenario, bounds, 70, size)).failures);
    expect(failures.join("\n")).toBe("");
  });
});
