import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { admitted, GitHubScene, onGitHub, sentTo, TEAM } from "./gitHubScene.ts";
import { containing } from "./outcome.ts";
import { accountNamed, PROJECT, Scene, YOU } from "./scene.ts";

let scene: GitHubScene;
beforeEach(() => {
  scene = new GitHubScene();
});

const REVIEWED = { reviewer: [TEAM] };
const NO_APPROVER = "nobody can approve a job in dev";
const LOG_IN = "--role=roles/iam.workloadIdentityUser";
const MAIN = { name: "main", type: "branch" };

function acceptEveryBranch(): void {
  const { up } = scene.protection;
  Object.assign(up, { found: { ...up.found, deployment_branch_policy: null }, patterns: undefined });
}

async function expectStopped(flags: Partial<Flags>, ...texts: string[]): Promise<void> {
  const { isRefused, problems } = await scene.plan(flags);
  expect(isRefused).toBe(true);
  for (const text of texts) expect(problems.join("\n")).toContain(text);
}

describe("the flags", () => {
  test.each<[Partial<Flags>, string]>([
    [{ github: "a/.." }, "write OWNER/REPO"],
    [{ github: "a/b;touch x" }, "write OWNER/REPO"],
    [{ github: "" }, "write OWNER/REPO"],
    [{ github: "ghe.example.com/a/b" }, "GitHub Enterprise Server"],
    [{ reviewer: ["$(touch x)"] }, "--reviewer: got"],
    [{ reviewer: ["a/../b"] }, "--reviewer: got"],
  ])("%j is refused", async (flags, reason) => await expect(() => scene.plan(flags)).rejects.toThrow(reason));

  test.each([{ reviewer: ["alice"] }, { unreviewed: true }, { safeOnly: true }])(
    "%j needs --github",
    async (flags) => {
      await expect(() => new Scene().plan(flags)).rejects.toThrow("need --github");
    },
  );
});

describe("the reviewers", () => {
  test("without reviewers or --unreviewed, nothing is set up", async () => {
    await expectStopped({}, "give --reviewer USER", "give --unreviewed");
  });

  test("without reviewers or --unreviewed, every grant is a problem, even with a protected main", async () => {
    const { problems } = await (await scene.protect([]).setUp({ unreviewed: true })).audit();
    expect(problems.filter((text) => text.includes("remove-iam-policy-binding"))).toEqual(
      containing("as etcd-preview", "as etcd-verify", "as etcd-up"),
    );
  });

  test("--unreviewed adds no ruleset and no reviewer, and keeps those that exist", async () => {
    const { preview, main } = scene.protection;
    Object.assign(scene.protect(["alice"], 0).protection, { preview, main });
    acceptEveryBranch();
    const outcome = await scene.plan({ unreviewed: true });
    expect([sentTo(outcome, "rulesets"), admitted(outcome)]).toEqual([[], ["preview", "verify", "up"]]);
    expect(sentTo(outcome, "environments/preview-dev")).toEqual([{ deployment_branch_policy: null }]);
    expect(sentTo(outcome, "environments/dev")).toMatchObject([
      { reviewers: [{ type: "User", id: 2 }], can_admins_bypass: false },
    ]);
    expect(sentTo(outcome, "environments/dev/deployment-branch-policies")).toEqual([MAIN]);
  });

  test("on a hidden plan, --safe-only removes none", async () => {
    scene.makePrivate("hidden").protect([TEAM]);
    acceptEveryBranch();
    const outcome = await scene.run({ safeOnly: true });
    expect(sentTo(outcome, "environments/dev")).toMatchObject([{ reviewers: [{ type: "Team", id: 1 }] }]);
    expect(sentTo(outcome, "environments/dev/deployment-branch-policies")).toEqual([MAIN]);
  });

  test("a seventh is refused", async () => {
    const reviewers = [10, 11, 12, 13, 14, 15].map((id) => ({
      type: "User" as const,
      id,
      name: `user${id}`,
    }));
    Object.assign(scene.protect(["alice"]).protection.up, { reviewers });
    await expectStopped({ reviewer: ["alice"] }, "dev would have 7 reviewers");
  });

  test("a lockout is reported if one colleague is the only one, until a second is added", async () => {
    expect((await scene.plan({ reviewer: ["alice"] })).warnings).toEqual(
      containing(`${NO_APPROVER} that alice starts`),
    );
    expect((await scene.protect(["alice"]).audit({ reviewer: ["you"] })).warnings).toEqual([]);
  });

  test("a lockout is reported to the last one, until the manual's steps have been taken", async () => {
    expect(await (await scene.protect(["you"]).setUp()).audit()).toMatchObject({
      problems: [],
      warnings: expect.arrayContaining(containing(NO_APPROVER, "you cannot merge")),
    });
    const after = await scene.protect(["you"], 0).audit();
    expect([after.problems, onGitHub(after)]).toEqual([[], []]);
    expect(after.warnings.join()).not.toMatch(/nobody can approve|cannot merge/);
  });
});

test("an environment that also accepts other branches stops the run", async () => {
  Object.assign(scene.protect([TEAM]).protection.up, { patterns: [{ id: 4, name: "*", type: "branch" }] });
  await expectStopped(REVIEWED, 'also accepts the branch "*"', "deployment-branch-policies/4");
});

describe("main", () => {
  const EXPOSED = containing("as etcd-verify without", "as etcd-up without");
  const changeRule = (fields: object) => Object.assign(scene.protection.main.reviews[0] ?? {}, fields);
  const setBots = (workflowPermissions: object) =>
    Object.assign(scene.protection, { workflowPermissions, hasValidCodeOwners: true });
  beforeEach(async () => void (await scene.protect([TEAM]).setUp()));

  test.each([
    { required_approving_review_count: 0 },
    { dismiss_stale_reviews_on_push: false },
    { require_code_owner_review: false },
  ])("is exposed by a rule with %j, and only gets a new ruleset, which closes that gap", async (weakness) => {
    setBots({ can_approve_pull_request_reviews: true });
    changeRule({ require_code_owner_review: true });
    expect(await scene.audit()).toMatchObject({ problems: [], commands: [] });
    changeRule(weakness);
    const outcome = await scene.audit();
    expect([outcome.problems, outcome.commands.length]).toEqual([EXPOSED, 1]);
    const parameters = {
      required_approving_review_count: 1,
      dismiss_stale_reviews_on_push: true,
      require_code_owner_review: true,
    };
    expect(sentTo(outcome, "rulesets")).toMatchObject([{ rules: [{ parameters }, {}, {}] }]);
  });

  test("needs no code owners if workflows cannot approve, and an approval of the last push counts as renewed", async () => {
    changeRule({ dismiss_stale_reviews_on_push: false, require_last_push_approval: true });
    expect(await scene.audit()).toMatchObject({ problems: [], commands: [] });
    // If GitHub does not say whether they can, they can.
    setBots({});
    expect((await scene.audit()).problems).toEqual(EXPOSED);
  });
});

test("the provider is refused beforehand if an organisation policy forbids GitHub", async () => {
  scene.orgPolicies = { "iam.workloadIdentityPoolProviders": { listPolicy: { allValues: "DENY" } } };
  expect((await scene.plan(REVIEWED)).problems).toEqual(containing("forbids GitHub"));
});

test.each(["first", "in the same run"])(
  "with OS Login set up %s, only etcd-up may impersonate the login account",
  async (when) => {
    const account = onServiceAccount(accountNamed("etcd-ssh"), PROJECT);
    const grants = () => scene.grantsOn(account).filter((grant) => !grant.endsWith(YOU));
    if (when === "first")
      scene.set({ osLoginServiceAccount: account.label }).accounts.push({ email: account.label });
    await scene.protect([TEAM]).setUp({ osLogin: when !== "first" });
    expect(grants()).toEqual([
      `roles/iam.serviceAccountTokenCreator serviceAccount:${accountNamed("etcd-up")}`,
    ]);
    expect((await scene.audit()).commands.join()).not.toContain("TokenCreator");
    scene.setPolicy(account, {});
    expect((await scene.audit()).commands).toEqual([expect.stringMatching(/etcd-up@.*TokenCreator/)]);
  },
);

describe("the plan", () => {
  test.each(["public", "enterprise"] as const)("%s keeps reviewers required", async (plan) => {
    if (plan === "enterprise") scene.makePrivate(plan);
    await expectStopped({}, "give --reviewer USER");
    await expectStopped({ safeOnly: true }, "leave out --safe-only");
    const outcome = await scene.plan(REVIEWED);
    expect(admitted(outcome)).toEqual(["preview", "verify", "up"]);
    expect(outcome.text.match(/GCP_\w*UP_SERVICE_ACCOUNT/g)).toEqual(["GCP_UP_SERVICE_ACCOUNT"]);
  });

  test.each([{ reviewer: ["alice"] }, { safeOnly: true }])("Free sets nothing up with %j", async (flags) => {
    scene.makePrivate("free");
    await expectStopped(flags, "Free plan can protect neither main");
  });

  test("Free gets no grant for a stack that only nightly.yml names", async () => {
    scene.makePrivate("free").isDeployed = false;
    await expectStopped({}, "can protect neither main");
  });

  test("a downgrade to Free makes both grants a problem", async () => {
    expect(
      (await (await scene.makePrivate("team").protect([]).setUp()).makePrivate("free").audit()).problems,
    ).toEqual(containing("Free plan", "as etcd-verify without", "as etcd-up without"));
  });

  test("a downgrade to Team gets no grant until etcd-preview's is revoked", async () => {
    (await scene.makePrivate("enterprise").protect([TEAM]).setUp()).makePrivate("team");
    expect((await scene.audit()).problems).toEqual(
      containing("as etcd-preview without", "GCP_UP_SERVICE_ACCOUNT_DEV lets the workflows deploy any"),
    );
    await expectStopped(REVIEWED, "as etcd-preview without");
    scene.isDeployed = false;
    expect((await scene.audit()).problems).toEqual(
      containing("as etcd-preview without", "as etcd-up without"),
    );
  });

  test("an upgrade requires reviewers, and keeps the limit to safe changes until GitHub shows them", async () => {
    (await scene.makePrivate("team").protect([]).setUp()).makePrivate("enterprise");
    await expectStopped({}, "the environment dev has no reviewers");
    expect((await scene.audit(REVIEWED)).commands.join()).not.toContain("DELETE");
    const outcome = await scene.run(REVIEWED);
    expect([admitted(outcome), outcome.text]).toEqual([
      ["preview"],
      expect.stringContaining("Set the variable GCP_UP_SERVICE_ACCOUNT_DEV"),
    ]);
    expect(outcome.actions?.filter(({ command }) => /DELETE .*SAFE_UP/.test(command ?? ""))).toMatchObject([
      { admits: { jobs: ["up"] } },
    ]);
  });

  test("a hidden one has a problem with each grant to an environment that no workflow uses", async () => {
    (await scene.makePrivate("enterprise").protect([TEAM]).setUp()).makePrivate("hidden").isDeployed = false;
    expect((await scene.audit()).problems).toEqual(
      containing("as etcd-preview without", "as etcd-up without"),
    );
  });

  test("a hidden one gets no grant from a dry run that also changes its environment", async () => {
    (await scene.makePrivate("enterprise").protect([TEAM]).setUp())
      .makePrivate("hidden")
      .setPolicy(onServiceAccount(accountNamed("etcd-up"), PROJECT), {});
    Object.assign(scene.protection.up.found ?? {}, { can_admins_bypass: true });
    const { commands } = await scene.audit();
    expect([commands.join().includes("environments/dev"), commands.join().includes(LOG_IN)]).toEqual([
      true,
      false,
    ]);
  });

  test("the audit does not take the variable as proof of a plan that it cannot see", async () => {
    (await scene.makePrivate("team").protect([]).setUp()).makePrivate("hidden");
    expect((await scene.audit()).notChecked.join()).toContain("--safe-only");
    await expectStopped({}, "has no reviewers");
  });
});

describe("without required reviewers", () => {
  beforeEach(() => void scene.makePrivate("team"));

  test("an unreviewed stack keeps its previews and its overrides, and is told to require the checks", async () => {
    const outcome = await scene.run({ unreviewed: true });
    expect(admitted(outcome)).toEqual(["preview", "verify", "up"]);
    expect(outcome.text).not.toMatch(/SAFE_UP|Free plan/);
    expect(outcome.next).toContain("required_status_checks");
  });

  test("a stack that only nightly.yml names gets only etcd-verify", async () => {
    scene.isDeployed = false;
    const outcome = await scene.plan();
    expect([admitted(outcome), sentTo(outcome, "rulesets").length]).toEqual([["verify"], 1]);
    expect(outcome.commands.join()).not.toMatch(/environments|etcd-up/);
    expect(await (await scene.protect([]).setUp()).audit()).toMatchObject({ problems: [], commands: [] });
  });

  test("0.5.0's setup for such a stack, with environments and all three accounts, needs no change, but has a problem on Free", async () => {
    (await scene.protect([]).setUp({ unreviewed: true })).isDeployed = false;
    for (const name of ["etcd-preview", "etcd-up"])
      scene.setPolicy(onServiceAccount(accountNamed(name), PROJECT), {});
    expect(await scene.audit()).toMatchObject({ problems: [], commands: [] });
    expect((await scene.makePrivate("free").audit()).problems).toEqual(
      containing("Free plan", "as etcd-verify without"),
    );
  });

  test("init explains the mode, and what it means for someone who works alone", async () => {
    const warnings = (await scene.plan({ reviewer: ["you"] })).warnings.join();
    for (const text of [
      "no preview of dev",
      "only what the guard calls Safe",
      "takes no overrides",
      "github-actions.md#deploy-prod-by-hand",
      `controls every VM in ${PROJECT} and can write the state`,
      "anyone with write access can approve one until .github/CODEOWNERS names the reviewers",
      "everyone who can merge deploys dev",
    ])
      expect(warnings).toContain(text);
  });

  test("a reviewing team of two is not warned that its pull requests cannot be merged", async () => {
    scene.teamSize = 2;
    expect((await scene.audit(REVIEWED)).warnings.join()).not.toContain("nobody can approve a pull request");
  });

  test("someone who works alone needs a pull request, but no approval", async () => {
    const alone = { reviewer: ["you"] };
    expect((await scene.plan(alone)).commands.join()).toContain('"required_approving_review_count":0');
    const after = await (await scene.protect([], 0).setUp(alone)).audit(alone);
    expect([after.problems, onGitHub(after)]).toEqual([[], []]);
  });

  test("someone who works alone is told how to say so, if no environment shows it", async () => {
    const alone = { reviewer: ["you"] };
    scene.isDeployed = false;
    expect((await (await scene.protect([], 0).setUp(alone)).audit()).warnings).toContainEqual(
      expect.stringContaining("if you work alone"),
    );
    expect([(await scene.audit(alone)).problems, onGitHub(await scene.audit(alone))]).toEqual([[], []]);
  });

  test("--dry-run prints no grant before main is protected", async () => {
    const commands = (await scene.audit()).commands.join("\n");
    expect([commands.includes("rulesets"), commands.includes(LOG_IN)]).toEqual([true, false]);
  });

  test("the audit finds an unprotected main, and an environment that accepts other branches", async () => {
    Object.assign((await scene.protect([]).setUp()).protection.main, { reviews: [] });
    expect((await scene.audit()).problems).toEqual(
      containing("as etcd-verify without", "as etcd-up without"),
    );
    Object.assign(scene.protect([]).protection.up, {
      patterns: [
        { id: 1, name: "main" },
        { id: 4, name: "*" },
      ],
    });
    expect((await scene.audit()).problems).toEqual(
      containing('also accepts the branch "*"', "as etcd-up without"),
    );
  });
});

describe("two stacks may not share", () => {
  test.each(["GCP_UP_SERVICE_ACCOUNT_STAGING", "GCP_SAFE_UP_SERVICE_ACCOUNT_STAGING"])(
    "the accounts that %s names",
    async (name) => {
      scene.variables[name] = accountNamed("etcd-up");
      for (const flags of [{}, { unreviewed: true }])
        await expectStopped(flags, `${name} shows that another stack`);
    },
  );

  const kmsKey = "projects/shared/locations/us/keyRings/pulumi/cryptoKeys/etcd";
  test.each([
    ["a project", { provider: { project: PROJECT } }, "dev and prod would share the accounts"],
    [
      "a state bucket",
      {
        provider: { project: "prod" },
        envFile: "export PROJECT=prod\nexport PULUMI_BACKEND_URL=gs://shared\n",
      },
      "could read the state of prod",
    ],
    ["a key", { secretsProvider: `gcpkms://${kmsKey}` }, "could decrypt the secrets of prod"],
  ])("%s", async (_, prod, reason) => {
    Object.assign(scene, { alsoDeployed: ["prod"], otherStacks: { prod } });
    await expect(() => scene.plan({ unreviewed: true, bucket: "shared", kmsKey })).rejects.toThrow(reason);
  });
});
