import { rmSync } from "node:fs";
import { join } from "node:path";
import { setUpAsOf050, setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { TEAM } from "../../../cannedGitHub/state.ts";
import { Workplace } from "../../../cannedGitHub/workplace.ts";

// An existing setup that lets in more than it should, and the order of the commands that repair it.

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

const CLEAN = { exitCode: 0, commands: [], problems: [] };
const ALL_OF_MAIN = "verify attribute.ref/refs/heads/main";
const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));
const condition = (): string =>
  world.google.get(`${world.poolOf()}/providers/github`).json.attributeCondition;

describe("a setup of 0.13.0", () => {
  test("is left as it is until someone runs the audit's commands, which only narrow it", async () => {
    await setUpAsOf050(world, ["prod"]);
    const [before, variables] = [condition(), { ...world.github.variables }];
    expect([(await world.init("prod", "--force")).exitCode, world.changes]).toEqual([1, []]);
    expect(world.exposedGrants()).toEqual([ALL_OF_MAIN]);

    const { problems } = await world.audit("prod");
    expect(problems).toEqual(
      containing("every job on main can log in as etcd-verify", "if it were made private"),
    );
    expect(problems[0]).toMatch(
      /add-iam-policy-binding .*verify-prod.* &&\n.*remove-iam-policy-binding .*heads\/main/,
    );
    await world.repair(problems);
    expect(condition()).toBe(`${before} && assertion.repository_visibility == 'public'`);
    expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
    expect(await world.audit("prod")).toMatchObject(CLEAN);
    expect(world.github.variables).toEqual(variables);
  });

  test("is offered no narrower grant while main is not protected", async () => {
    await setUpAsOf050(world, ["prod"]);
    Object.assign(world.github, { visibility: "private", plan: "free" });
    await world.repair((await world.audit("prod")).problems);
    expect(world.grants()).toEqual([]);
  });

  test("only gets a warning about the grant of an unreviewed stack, which init leaves", async () => {
    Object.assign(world.github, { visibility: "private", plan: "team" });
    await setUpAsOf050(world, ["dev"]);
    expect(await world.mustInit("dev", "--unreviewed")).toMatch(/warning .*every job on main/);
    expect(world.grants("dev")).toContain(ALL_OF_MAIN);
  });

  test("is refused until the repository has this version's workflows", async () => {
    rmSync(join(world.laptop.fork, ".github/stacks.json"));
    const { exitCode, all } = await world.init("prod", "--force");
    expect([exitCode, all]).toEqual([2, expect.stringContaining("lacks this version's workflows")]);
  });
});

describe("a public repository that is made private", () => {
  const LOCKED_OUT = "only while it is public";
  beforeEach(() => setUpByHand(world, ["prod"]));

  test.each([
    [{ plan: "enterprise" }, "", []],
    [{ plan: "team" }, "", ["preview"]],
    [{ plan: "team", callerOwnsOrganisation: false }, "--safe-only", ["preview"]],
    [{ plan: "team", callerOwnsOrganisation: false }, "", ["preview", "up"]],
    [{ plan: "free" }, "", ["preview", "verify", "up"]],
  ])(
    "with %j and the flags %j gets the pool's update after the revocations for %j",
    async (fields, flags, jobs) => {
      Object.assign(world.github, { visibility: "private", ...fields });
      expect([(await world.init("prod", `${flags} --force`)).exitCode, world.changes]).toEqual([1, []]);
      const withCommands = (await world.audit("prod", flags)).problems.filter((text) =>
        /^gcloud /m.test(text),
      );
      expect(withCommands).toEqual(containing(...jobs.map((job) => `as etcd-${job} without`), LOCKED_OUT));
    },
  );

  test("works again on the Team plan after those commands and one run", async () => {
    Object.assign(world.github, { visibility: "private", plan: "team" });
    await world.repair((await world.audit("prod")).problems);
    await world.mustInit("prod", `--reviewer ${TEAM}`);
    expect(condition()).not.toContain("visibility");
    expect([world.grants().length, world.exposedGrants()]).toEqual([2, []]);
    expect(await world.audit("prod")).toMatchObject(CLEAN);
  });
});
