import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { GitHubScene, TEAM } from "./gitHubScene.ts";
import { containing, type Outcome } from "./outcome.ts";
import { accountNamed, PROJECT, Scene } from "./scene.ts";

let scene: GitHubScene;
beforeEach(() => {
  scene = new GitHubScene();
});

const REVIEWED = { reviewer: [TEAM] };
const NO_APPROVER = "nobody can approve a job in dev";
const LOG_IN = "--role=roles/iam.workloadIdentityUser";

function expectStopped(flags: Partial<Flags>, ...texts: string[]): void {
  const { isRefused, problems } = scene.plan(flags);
  expect(isRefused).toBe(true);
  for (const text of texts) expect(problems.join("\n")).toContain(text);
}

/** The jobs that the plan lets log in. */
const admitted = ({ text }: Outcome) => text.match(/(?<=log in as etcd-)\w+$/gm);
/** The steps that change something on GitHub. */
const onGitHub = ({ commands }: Outcome) => commands.filter((command) => command.includes("gh api"));

describe("the flags", () => {
  test.each<[Partial<Flags>, string]>([
    [{ github: "a/.." }, "write OWNER/REPO"],
    [{ github: "" }, "write OWNER/REPO"],
    [{ github: "ghe.example.com/a/b" }, "GitHub Enterprise Server"],
    [{ reviewer: ["$(touch x)"] }, "--reviewer: got"],
    [{ reviewer: ["a/../b"] }, "--reviewer: got"],
  ])("%j is refused", (flags, reason) => expect(() => scene.plan(flags)).toThrow(reason));

  test.each([{ reviewer: ["alice"] }, { unreviewed: true }, { safeOnly: true }])(
    "%j needs --github",
    (flags) => {
      expect(() => new Scene().plan(flags)).toThrow("need --github");
    },
  );

  test.each(["my-stack", "Staging"])("the stack's name %s is refused", (stack) => {
    expect(() => Object.assign(scene, { stack }).plan()).toThrow("lower-case letters");
  });
});

describe("the reviewers", () => {
  test("without reviewers or --unreviewed, nothing is set up", () => {
    expectStopped({}, "give --reviewer USER", "give --unreviewed");
  });

  test("without reviewers or --unreviewed, every grant is a problem, even with a protected main", () => {
    const { problems } = scene.protect([]).setUp({ unreviewed: true }).audit();
    expect(problems.filter((text) => text.includes("remove-iam-policy-binding"))).toEqual(
      containing("as etcd-preview", "as etcd-verify", "as etcd-up"),
    );
  });

  test("a seventh is refused", () => {
    const reviewers = [10, 11, 12, 13, 14, 15].map((id) => ({
      type: "User" as const,
      id,
      name: `user${id}`,
    }));
    Object.assign(scene.protect(["alice"]).protection.up, { reviewers });
    expectStopped({ reviewer: ["alice"] }, "dev would have 7 reviewers");
  });

  test("a lockout is reported if one colleague is the only one, until a second is added", () => {
    expect(scene.plan({ reviewer: ["alice"] }).warnings).toEqual(
      containing(`${NO_APPROVER} that alice starts`),
    );
    expect(scene.protect(["alice"]).audit({ reviewer: ["you"] }).warnings).toEqual([]);
  });

  test("a lockout is reported to the last one, until the manual's steps have been taken", () => {
    expect(scene.protect(["you"]).setUp().audit()).toMatchObject({
      problems: [],
      warnings: expect.arrayContaining(containing(NO_APPROVER, "you cannot merge")),
    });
    const after = scene.protect(["you"], 0).audit();
    expect([after.problems, onGitHub(after)]).toEqual([[], []]);
    expect(after.warnings.join()).not.toMatch(/nobody can approve|cannot merge/);
  });
});

test("an environment that also accepts other branches stops the run", () => {
  Object.assign(scene.protect([TEAM]).protection.up, { patterns: [{ id: 4, name: "*", type: "branch" }] });
  expectStopped(REVIEWED, 'also accepts the branch "*"', "deployment-branch-policies/4");
});

test("the provider is refused beforehand if an organisation policy forbids GitHub", () => {
  scene.orgPolicies = { "iam.workloadIdentityPoolProviders": { listPolicy: { allValues: "DENY" } } };
  expect(scene.plan(REVIEWED).problems).toEqual(containing("forbids GitHub"));
});

test("with OS Login set up first, only etcd-up may impersonate the login account", () => {
  scene
    .set({ osLoginServiceAccount: accountNamed("etcd-ssh") })
    .accounts.push({ email: accountNamed("etcd-ssh") });
  scene.protect([TEAM]).setUp();
  expect(scene.grantsOn(onServiceAccount(accountNamed("etcd-ssh"), PROJECT))).toEqual([
    `roles/iam.serviceAccountTokenCreator serviceAccount:${accountNamed("etcd-up")}`,
  ]);
  expect(scene.audit().commands.join()).not.toContain("TokenCreator");
});

describe("the plan", () => {
  test.each(["public", "enterprise"] as const)("%s keeps reviewers required", (plan) => {
    if (plan === "enterprise") scene.makePrivate(plan);
    expectStopped({}, "give --reviewer USER");
    expectStopped({ safeOnly: true }, "leave out --safe-only");
    const outcome = scene.plan(REVIEWED);
    expect(admitted(outcome)).toEqual(["preview", "verify", "up"]);
    expect(outcome.text.match(/GCP_\w*UP_SERVICE_ACCOUNT/g)).toEqual(["GCP_UP_SERVICE_ACCOUNT"]);
  });

  test.each([{ reviewer: ["alice"] }, { safeOnly: true }])("Free sets nothing up with %j", (flags) => {
    scene.makePrivate("free");
    expectStopped(flags, "Free plan can protect neither main");
  });

  test("Free gets no grant for a stack that only nightly.yml names", () => {
    scene.makePrivate("free").isDeployed = false;
    expectStopped({}, "can protect neither main");
  });

  test("a downgrade to Free makes both grants a problem", () => {
    expect(scene.makePrivate("team").protect([]).setUp().makePrivate("free").audit().problems).toEqual(
      containing("Free plan", "as etcd-verify without", "as etcd-up without"),
    );
  });

  test("a hidden one has a problem with each grant to an environment that no workflow uses", () => {
    scene.protect([TEAM]).setUp().makePrivate("hidden").isDeployed = false;
    expect(scene.audit().problems).toEqual(containing("as etcd-preview without", "as etcd-up without"));
  });

  test("a hidden one gets no grant from a dry run that also changes its environment", () => {
    scene
      .protect([TEAM])
      .setUp()
      .makePrivate("hidden")
      .setPolicy(onServiceAccount(accountNamed("etcd-up"), PROJECT), {});
    Object.assign(scene.protection.up.found ?? {}, { can_admins_bypass: true });
    const { commands } = scene.audit();
    expect([commands.join().includes("environments/dev"), commands.join().includes(LOG_IN)]).toEqual([
      true,
      false,
    ]);
  });

  test("the audit does not take the variable as proof of a plan that it cannot see", () => {
    scene.makePrivate("team").protect([]).setUp().makePrivate("hidden");
    expect(scene.audit().notChecked.join()).toContain("--safe-only");
    expectStopped({}, "has no reviewers");
  });
});

describe("without required reviewers", () => {
  beforeEach(() => void scene.makePrivate("team"));

  test("an unreviewed stack keeps its previews and its overrides", () => {
    const outcome = scene.plan({ unreviewed: true });
    expect([admitted(outcome), outcome.text.includes("SAFE_UP")]).toEqual([
      ["preview", "verify", "up"],
      false,
    ]);
  });

  test("someone who works alone needs a pull request, but no approval", () => {
    const alone = { reviewer: ["you"] };
    expect(scene.plan(alone).commands.join()).toContain('"required_approving_review_count":0');
    const after = scene.protect([], 0).setUp(alone).audit(alone);
    expect([after.problems, onGitHub(after)]).toEqual([[], []]);
  });

  test("someone who works alone is told how to say so, if no environment shows it", () => {
    const alone = { reviewer: ["you"] };
    scene.isDeployed = false;
    expect(scene.protect([], 0).setUp(alone).audit().warnings).toContainEqual(
      expect.stringContaining("if you work alone"),
    );
    expect([scene.audit(alone).problems, onGitHub(scene.audit(alone))]).toEqual([[], []]);
  });

  test("--dry-run prints no grant before main is protected", () => {
    const commands = scene.audit().commands.join("\n");
    expect([commands.includes("rulesets"), commands.includes(LOG_IN)]).toEqual([true, false]);
  });

  test("the audit finds an unprotected main, and an environment that accepts other branches", () => {
    Object.assign(scene.protect([]).setUp().protection.main, { reviews: [] });
    expect(scene.audit().problems).toEqual(containing("as etcd-verify without", "as etcd-up without"));
    Object.assign(scene.protect([]).protection.up, {
      patterns: [
        { id: 1, name: "main" },
        { id: 4, name: "*" },
      ],
    });
    expect(scene.audit().problems).toEqual(containing('also accepts the branch "*"', "as etcd-up without"));
  });

  test("a project whose accounts another stack's variable names is refused", () => {
    scene.variables.GCP_SAFE_UP_SERVICE_ACCOUNT_STAGING = accountNamed("etcd-up");
    expectStopped({}, "GCP_SAFE_UP_SERVICE_ACCOUNT_STAGING shows that another stack");
  });
});
