import { setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { TEAM } from "../../../cannedGitHub/state.ts";
import { accountOf, Workplace } from "../../../cannedGitHub/workplace.ts";
import { accountName, type Json } from "../../../cannedGoogle/cloud.ts";
import { containing } from "../init/outcome.ts";

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

const SAFE_UP = "GCP_SAFE_UP_SERVICE_ACCOUNT_PROD";
const UP = "GCP_UP_SERVICE_ACCOUNT_PROD";
const FROM_MAIN = ["verify attribute.environment/verify-prod", "up attribute.environment/prod"];
const CLEAN = { exitCode: 0, commands: [], problems: [] };

const makePrivate = (fields: Json) => Object.assign(world.github, { visibility: "private", ...fields });
const upVariables = () => Object.keys(world.github.variables).filter((name) => [SAFE_UP, UP].includes(name));

function expectSafeOnly(): void {
  expect([world.grants(), world.exposedGrants(), upVariables()]).toEqual([FROM_MAIN, [], [SAFE_UP]]);
}

async function expectStopped(flags: string, text: string): Promise<void> {
  world.forgetChanges();
  const { exitCode, all } = await world.init("prod", `${flags} --force`);
  expect([exitCode, all, world.changes]).toEqual([1, expect.stringContaining(text), []]);
}

describe("the plan decides", () => {
  test.each([
    [{ plan: "team" }, `--reviewer ${TEAM}`],
    [{ plan: "pro", ownerType: "User" }, ""],
  ])("with %j, only jobs on the protected main can log in", async (fields, flags) => {
    makePrivate(fields);
    await world.mustInit("prod", flags);
    expectSafeOnly();
    expect(world.github.variables[SAFE_UP]).toBe(accountOf("up"));
    expect(world.google.resources.has(accountName(accountOf("preview")))).toBe(false);
    expect(await world.audit("prod")).toMatchObject(CLEAN);
  });

  test.each([{ hasAdminOrgScope: false }, { callerOwnsOrganisation: false }])(
    "a plan that %j hides gets no grant, until the administrator asks for the weaker setup",
    async (fields) => {
      makePrivate({ plan: "team", ...fields });
      expect((await world.audit("prod", `--reviewer ${TEAM}`)).notChecked.join()).toContain("--safe-only");
      const { exitCode, all } = await world.init("prod", `--reviewer ${TEAM} --force`);
      expect([exitCode, world.grants(), upVariables()]).toEqual([2, [], []]);
      expect(all).toMatch(/billing plan.*run init with --safe-only/s);

      const flags = `--reviewer ${TEAM} --safe-only`;
      world.forgetChanges();
      const unconfirmed = await world.laptop.type(world.command("prod", flags));
      expect([unconfirmed.exitCode, world.changes]).toEqual([2, []]);
      expect(unconfirmed.stderr).toMatch(/you gave --safe-only.*no job waits for an approval.*It will:/s);
      await world.mustInit("prod", flags);
      expectSafeOnly();
      expect(await world.audit("prod", flags)).toMatchObject(CLEAN);
    },
  );
});

describe("on the Team plan", () => {
  beforeEach(() => void makePrivate({ plan: "team" }));

  test("the size of a --reviewer team is read, to warn that one member cannot merge pull requests", async () => {
    world.github.teamSize = 1;
    const { warnings } = await world.audit("prod", `--reviewer ${TEAM}`);
    expect(warnings.join()).toContain("nobody can approve a pull request");
  });

  test.each<[string, () => unknown, string[]]>([
    ["the ruleset", () => world.github.rulesets.pop(), []],
    [
      "prod's limit to main",
      () => Object.assign(world.github.environment("prod"), { branchPolicy: null }),
      FROM_MAIN.slice(0, 1),
    ],
  ])("if someone removes %s during the run, etcd-up gets no grant", async (_, remove, grants) => {
    world.github.onRequest = (line) => {
      if (line === "POST ~/actions/variables") remove();
    };
    expect([(await world.init("prod", "--force")).exitCode, world.grants()]).toEqual([2, grants]);
  });
});

test("a downgrade gets no grant until etcd-preview's is revoked, although GitHub still shows the reviewers", async () => {
  makePrivate({ plan: "enterprise" });
  await setUpByHand(world, ["prod"]);
  makePrivate({ plan: "team" });
  const { problems } = await world.audit("prod");
  expect(problems).toEqual(containing("as etcd-preview without", `${UP} lets the workflows deploy any`));

  // These leave init something to grant, and a write in which the ignored reviewers must not be repeated.
  world.google.get(accountName(accountOf("up"))).bindings = [];
  Object.assign(world.github.environment("prod"), { branchPolicy: null, patterns: [] });
  await expectStopped(`--reviewer ${TEAM}`, "as etcd-preview without");

  await world.repair(problems);
  expect((await world.audit("prod")).exitCode).toBe(1);
  await world.mustInit("prod");
  expectSafeOnly();
  expect(await world.audit("prod")).toMatchObject(CLEAN);
});
