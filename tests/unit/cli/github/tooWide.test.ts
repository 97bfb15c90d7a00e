import { rmSync } from "node:fs";
import { join } from "node:path";
import { setUpAsOf050, setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { TEAM } from "../../../cannedGitHub/state.ts";
import { Workplace } from "../../../cannedGitHub/workplace.ts";
import { containing } from "../init/outcome.ts";

// The commands that repair a setup which lets in more than it should. ../init/githubGrants.test.ts has the decisions.

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

const CLEAN = { exitCode: 0, commands: [], problems: [] };
const ALL_OF_MAIN = "verify attribute.ref/refs/heads/main";

const condition = (): string =>
  world.google.get(`${world.poolOf()}/providers/github`).json.attributeCondition;

describe("a setup of 0.13.0", () => {
  test("is left as it is until someone runs the audit's commands and init", async () => {
    await setUpAsOf050(world, ["prod"]);
    const [before, variables] = [condition(), { ...world.github.variables }];
    expect([(await world.init("prod", "--force")).exitCode, world.changes]).toEqual([1, []]);
    expect(world.exposedGrants()).toEqual([ALL_OF_MAIN]);

    const { problems } = await world.audit("prod");
    expect(problems).toEqual(
      containing("refs/heads/main has roles/iam.workloadIdentityUser", "if it were made private"),
    );
    await world.repair(problems);
    await world.mustInit("prod");
    expect(condition()).toBe(`${before} && assertion.repository_visibility == 'public'`);
    expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
    expect(await world.audit("prod")).toMatchObject(CLEAN);
    expect(world.github.variables).toEqual(variables);
  });

  test("is refused until the repository has this version's workflows", async () => {
    rmSync(join(world.laptop.fork, ".github/stacks.json"));
    const { exitCode, all } = await world.init("prod", "--force");
    expect([exitCode, all]).toEqual([2, expect.stringContaining("lacks this version's workflows")]);
  });
});

test("a public repository that is made private works again on the Team plan after the audit's commands and one run", async () => {
  await setUpByHand(world, ["prod"]);
  Object.assign(world.github, { visibility: "private", plan: "team" });
  await world.repair((await world.audit("prod")).problems);
  await world.mustInit("prod", `--reviewer ${TEAM}`);
  expect(condition()).not.toContain("visibility");
  expect([world.grants().length, world.exposedGrants()]).toEqual([2, []]);
  expect(await world.audit("prod")).toMatchObject(CLEAN);
});
