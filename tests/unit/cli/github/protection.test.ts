import { setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { CALLER, Failure, TEAM } from "../../../cannedGitHub/state.ts";
import { accountOf, Workplace } from "../../../cannedGitHub/workplace.ts";
import { accountName, type Json } from "../../../cannedGoogle/cloud.ts";
import { containing } from "../init/outcome.ts";

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

const LOG_IN = /--role=roles\/iam\.workloadIdentityUser/;
const reviewRule = () => world.github.rulesets.at(-1)?.rules[0].parameters;

function expectProtectedGrants(): void {
  expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
}

async function expectStopped(flags: string, ...texts: string[]): Promise<void> {
  const { exitCode, all } = await world.init("prod", `${flags} --force`);
  for (const text of texts) expect(all).toContain(text);
  expect([exitCode, world.changes]).toEqual([1, []]);
}

describe("the choice", () => {
  test("someone who works alone needs no approval, is warned, and can add a second reviewer later", async () => {
    expect(await world.mustInit("prod", `--reviewer ${CALLER}`)).toMatch(
      /warning .*everyone who can push can read.*\n.*write access, and then/,
    );
    expect(reviewRule()).toMatchObject({
      required_approving_review_count: 0,
      require_code_owner_review: false,
    });
    expect(world.github.environment("prod")).toMatchObject({
      reviewers: [CALLER],
      preventsSelfReview: false,
    });
    expect(await world.audit("prod")).toMatchObject({ exitCode: 0, commands: [] });

    // The team has the same number as the caller.
    await world.mustInit("prod", `--reviewer ${TEAM} --reviewer alice`);
    expect(world.github.rulesets.map(({ name }) => name)).toEqual(["etcd-on-gce", "etcd-on-gce 2"]);
    expect(world.github.environment("prod")).toMatchObject({
      reviewers: [CALLER, TEAM, "alice"],
      preventsSelfReview: true,
    });
    expectProtectedGrants();
  });

  test.each([
    ["nobody", "does not exist"],
    [TEAM, "has no write access"],
    ["alice", "has no write access"],
  ])("the reviewer %s is refused, because it %s", async (name, why) => {
    Object.assign(world.github, { visibility: "private", plan: "enterprise" });
    Object.assign(world.github.people[name] ?? {}, { access: "none" });
    await expectStopped(`--reviewer ${name}`, `the reviewer ${name} ${why}`);
  });

  test("a stranger is refused as the reviewer of a public repository, which everyone can read", async () => {
    world.github.people.alicia = { type: "User", id: 3, access: "none" };
    await expectStopped("--reviewer alicia", "the reviewer alicia has no write access");
  });
});

test("the size of an environment's team is read, to report a lockout of its last member", async () => {
  await setUpByHand(world, ["prod"]);
  world.github.teamSize = 1;
  expect(await world.audit("prod")).toMatchObject({
    exitCode: 0,
    warnings: containing("nobody can approve a job in prod"),
  });
});

describe("protect first, grant last", () => {
  test("--dry-run prints a grant only once the commands that it printed before have protected it", async () => {
    const first = await world.audit("prod", `--reviewer ${TEAM}`);
    expect([first.exitCode, world.changes]).toEqual([0, []]);
    expect(first.commands.filter((command) => LOG_IN.test(command))).toEqual([]);
    await world.laptop.must(first.commands.join("\nsleep 60\n"));
    const second = await world.audit("prod");
    expect(second.commands).toEqual(Array(3).fill(expect.stringMatching(LOG_IN)));
    await world.laptop.must(second.commands.join("\n"));
    expectProtectedGrants();
  });

  test.each([true, false])("if a reviewer with read access is kept: %s, so is the grant", async (isKept) => {
    world.github.doubts.acceptsReadingReviewers = isKept;
    Object.assign(world.github.people[TEAM] ?? {}, { access: "read" });
    const { exitCode, all } = await world.init("prod", "--force --reviewer alice --reviewer my-org/etcd");
    expect([exitCode, world.grants().length]).toEqual(isKept ? [0, 3] : [2, 0]);
    expect(all.includes("did not keep them all")).toBe(!isKept);
  });

  test.each<[string, () => unknown, string[]]>([
    ["preview-prod's reviewers", () => world.github.environment("preview-prod").reviewers.pop(), []],
    ["the ruleset", () => world.github.rulesets.pop(), ["preview"]],
    ["prod's reviewers", () => world.github.environment("prod").reviewers.pop(), ["preview", "verify"]],
    [
      "prod's limit to main",
      () => Object.assign(world.github.environment("prod"), { branchPolicy: null }),
      ["preview", "verify"],
    ],
    ["the public repository's rules", () => Object.assign(world.github, { visibility: "private" }), []],
  ])(
    "if someone removes %s during the run, the grant that relies on it is not made",
    async (_, remove, jobs) => {
      world.github.onRequest = (line) => {
        if (line !== "POST ~/actions/variables") return;
        remove();
        world.github.onRequest = () => {};
      };
      const { exitCode } = await world.init("prod", `--force --reviewer ${TEAM}`);
      expect([exitCode, world.grants().map((grant) => grant.split(" ")[0])]).toEqual([2, jobs]);
      expect(world.exposedGrants()).toEqual([]);
    },
  );

  test("what GitHub fails to show counts as unprotected", async () => {
    world.github.onRequest = (line) => {
      if (line.endsWith("/protection")) throw new Failure(502, "Server Error");
    };
    await expectStopped(`--reviewer ${TEAM}`, "Server Error");
  });

  test("if GitHub fails while the protection is read back, the advice is to run init again", async () => {
    world.github.onRequest = (line) => {
      if (line === "GET ~" && world.github.changes.length > 0) throw new Failure(502, "Server Error");
    };
    const { exitCode, all } = await world.init("prod", `--reviewer ${TEAM}`);
    expect([exitCode, all, world.grants()]).toEqual([2, expect.stringMatching(/502.*run init again/s), []]);
  });

  test("an exposed grant is a problem in the audit, and a run adds its protection", async () => {
    await setUpByHand(world, ["prod"]);
    world.github.environment("preview-prod").reviewers = [];
    expect(await world.audit("prod", `--reviewer ${TEAM}`)).toMatchObject({
      exitCode: 1,
      problems: containing("as etcd-preview without the protection"),
    });
    // A run whose repair GitHub drops must not succeed.
    world.github.people["My-Org/readers"] = { type: "Team", id: 3, access: "read" };
    expect((await world.init("prod", "--reviewer my-org/readers")).exitCode).toBe(2);
    await world.mustInit("prod", `--reviewer ${TEAM}`);
    expectProtectedGrants();
  });

  test("a missing provider, which would bring an older grant to life, waits for the protection", async () => {
    await setUpByHand(world, ["prod"]);
    world.google.resources.delete(`${world.poolOf()}/providers/github`);
    expect((await world.audit("prod")).commands).toEqual(containing("create-oidc"));
    world.github.environment("preview-prod").reviewers = [];
    await expectStopped("", "as etcd-preview without the protection");
    expect((await world.audit("prod", `--reviewer ${TEAM}`)).commands).toEqual(
      containing("environments/preview-prod"),
    );

    // The reviewer disappears again after init has read it back once.
    let reads = 0;
    world.github.onRequest = (line) => {
      const { reviewers } = world.github.environment("preview-prod");
      if (line === "GET ~/environments/preview-prod" && reviewers.length > 0 && ++reads === 2)
        reviewers.pop();
    };
    const { exitCode, all } = await world.init("prod", `--force --reviewer ${TEAM}`);
    expect([exitCode, all, world.google.changes]).toEqual([
      2,
      expect.stringContaining("no longer there"),
      [],
    ]);
  });

  test("while the IAM API is off, older grants cannot be seen, so the audit fails, and prints nothing that could revive them", async () => {
    await setUpByHand(world, ["prod"]);
    world.google.project("my-prod-project").apis.delete("iam");
    expect(await world.audit("prod")).toMatchObject({
      exitCode: 1,
      commands: containing("services enable iam.googleapis.com"),
      problems: containing("the audit could not check the rest of the setup"),
    });
  });
});

describe("an environment", () => {
  test.each([true, false])(
    "keeps its own rules, if a PUT keeps omitted fields: %s",
    async (keepsOmittedFields) => {
      const { github } = world;
      Object.assign(github.doubts, { keepsOmittedFields });
      const own = {
        reviewers: ["alice"],
        preventsSelfReview: true,
        waitMinutes: 5,
        branchPolicy: { protected_branches: false, custom_branch_policies: true },
        patterns: [{ id: 1, name: "refs/pull/*/merge", type: "branch" }],
      };
      Object.assign(github.environment("preview-prod"), structuredClone(own));
      github.environment("prod").branchPolicy = { protected_branches: true, custom_branch_policies: false };
      await world.mustInit("prod", `--reviewer ${TEAM}`);
      expect(github.environment("preview-prod")).toMatchObject({
        ...own,
        reviewers: ["alice", TEAM],
        adminsCanBypass: false,
      });
      expectProtectedGrants();
    },
  );

  test("can be set up once it exists, if GitHub has no field for the administrators' bypass", async () => {
    world.github.doubts.hasBypassField = false;
    const { exitCode, all } = await world.init("prod", `--reviewer ${TEAM}`);
    expect([exitCode, all, world.grants()]).toEqual([
      2,
      expect.stringContaining("in the repository's settings"),
      [],
    ]);
    for (const name of ["prod", "preview-prod"]) world.github.environment(name);
    expect(await world.mustInit("prod", `--reviewer ${TEAM}`)).toMatch(
      /not checked .*administrators can bypass/,
    );
    expectProtectedGrants();
  });
});

describe("main", () => {
  const classic = () => world.github.classicProtection as Json;
  const classicReviews = () => classic().required_pull_request_reviews;
  const ruleset = () => world.github.rulesets[0] as Json;
  const letBotsApprove = () =>
    Object.assign(world.github.workflowPermissions, { can_approve_pull_request_reviews: true });
  type Case = [what: string, object: () => Json, change: Json];
  const WEAKNESSES: Record<"ruleset" | "classic", Case[]> = {
    ruleset: [
      ["a bypass", ruleset, { bypass_actors: [{ actor_type: "RepositoryRole", actor_id: 5 }] }],
      ["a bypass list that cannot be seen", ruleset, { source_type: "Organization" }],
      ["no enforcement", ruleset, { enforcement: "evaluate", name: "etcd-on-gce" }],
    ],
    classic: [
      ["a bypass for administrators", classic, { enforce_admins: { enabled: false } }],
      [
        "a bypass for a user",
        classicReviews,
        { bypass_pull_request_allowances: { users: [{ id: 2 }], teams: [] } },
      ],
      ["an approval that survives a push", classicReviews, { dismiss_stale_reviews: false }],
      ["no code owner's review", classicReviews, { require_code_owner_reviews: false }],
    ],
  };

  test.each(["ruleset", "classic"] as const)(
    "each weakness of a %s is found, and closed by a new ruleset",
    async (mainBy) => {
      const { github } = world;
      await setUpByHand(world, ["prod"], { mainBy, reviewer: TEAM });
      letBotsApprove();
      expect(await world.audit("prod")).toMatchObject({ exitCode: 0, commands: [], warnings: [] });
      const rules = () =>
        structuredClone({ rulesets: github.rulesets, classicProtection: github.classicProtection });
      const sound = rules();
      for (const [what, object, change] of WEAKNESSES[mainBy]) {
        Object.assign(object(), change);
        const weak = rules();
        const { problems, commands } = await world.audit("prod");
        expect([what, problems]).toEqual([what, containing("as etcd-verify without", "as etcd-up without")]);
        await world.laptop.must(commands.join("\n"));
        expect([what, world.exposedGrants()]).toEqual([what, []]);
        github.rulesets.pop();
        expect(rules()).toEqual(weak);
        Object.assign(github, structuredClone(sound));
      }
    },
  );

  test.each([false, true])(
    "is not protected by a rule for code owners without a valid file; there is one: %s",
    async (hasFile) => {
      Object.assign(world.github, { hasCodeOwners: hasFile, hasUnknownOwner: hasFile });
      letBotsApprove();
      await world.mustInit("prod", `--reviewer ${TEAM}`);
      expect(world.github.workflowPermissions).toEqual({
        default_workflow_permissions: "read",
        can_approve_pull_request_reviews: false,
      });
      expectProtectedGrants();
    },
  );

  test("as the manual of 0.5.0 had it for someone who works alone, needs no change", async () => {
    await setUpByHand(world, ["prod"], { mainBy: "classic", reviewer: CALLER, isAlone: true });
    expect(await world.audit("prod")).toMatchObject({ exitCode: 0, commands: [] });
  });
});

describe("a private repository", () => {
  const makePrivate = (fields: Json) => Object.assign(world.github, { visibility: "private", ...fields });
  beforeEach(() => void makePrivate({ plan: "enterprise" }));

  test.each([false, true])(
    "on Free serves an unreviewed stack, if environments are hidden: %s",
    async (isHidden) => {
      makePrivate({ plan: "free" }).doubts.hidesEnvironmentsOnFree = isHidden;
      const output = await world.mustInit("dev", "--unreviewed");
      expect(output).not.toContain("required_status_checks");
      expect([world.grants("dev").length, output]).toEqual([3, expect.stringMatching(/warning .*Free plan/)]);
    },
  );

  test.each(["enterprise", "team"])(
    "on a hidden %s plan has its reviewers confirmed by a write",
    async (plan) => {
      await setUpByHand(world, ["prod"]);
      makePrivate({ plan, callerOwnsOrganisation: false });
      const audit = await world.audit("prod");
      expect(audit).toMatchObject({ exitCode: 0, commands: [] });
      expect(audit.notChecked).toEqual(expect.arrayContaining(containing("preview-prod lists etcd")));

      world.google.get(accountName(accountOf("up"))).bindings = [];
      const before = structuredClone(world.github.environments);
      expect((await world.audit("prod")).commands).toEqual(containing("environments/prod"));
      const { exitCode } = await world.init("prod", "--force");
      expect([exitCode, world.grants().length]).toEqual(plan === "enterprise" ? [0, 3] : [2, 2]);
      expect(world.github.environments).toEqual(before);
    },
  );

  test.each([{ visibility: "internal", callerOwnsOrganisation: false }, {}])(
    "on Enterprise, as %j shows, needs no write",
    async (fields) => {
      await setUpByHand(world, ["prod"]);
      makePrivate({ plan: "enterprise", ...fields });
      world.google.get(accountName(accountOf("up"))).bindings = [];
      expect((await world.audit("prod")).commands).toEqual([expect.stringMatching(LOG_IN)]);
    },
  );
});
