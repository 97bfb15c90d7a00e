import { IMPERSONATE } from "../../../../cli/preflight/roleTable.ts";
import { setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { REPOSITORY, TEAM } from "../../../cannedGitHub/state.ts";
import { accountOf, Workplace } from "../../../cannedGitHub/workplace.ts";
import { accountName, type Json, memberOf } from "../../../cannedGoogle/cloud.ts";
import { ADMIN } from "../../../cannedGoogle/world.ts";

const world = new Workplace("quick");
const PROJECT = "projects/my-prod-project";
const REVIEWED = `--reviewer ${TEAM}`;
const provider = () => world.google.get(`${world.poolOf()}/providers/github`).json;

describe("the provider", () => {
  test("accepts only this repository, as GitHub spells it, and other environments than previews only on main", async () => {
    world.logInAsOwner();
    await world.laptop.must(
      world.command("prod", `--yes ${REVIEWED}`).replace(REPOSITORY, REPOSITORY.toLowerCase()),
    );
    // The expressions are valid JavaScript, except for `has`.
    const evaluate = (expression: string, assertion: Json) =>
      new Function("assertion", "has", `return ${expression}`)(
        assertion,
        (value: unknown) => value !== undefined,
      );
    const accepts = (repository: string, id: number, visibility = "public") =>
      evaluate(provider().attributeCondition, {
        repository,
        repository_id: String(id),
        repository_visibility: visibility,
      });
    const { id } = world.github;
    expect([accepts(REPOSITORY, id), accepts(REPOSITORY, id + 1), accepts("other/name", id)]).toEqual([
      true,
      false,
      false,
    ]);
    expect(["private", "internal"].filter((visibility) => accepts(REPOSITORY, id, visibility))).toEqual([]);

    for (const [ref, environment, expected] of [
      ["refs/heads/main", "prod", "prod"],
      ["refs/heads/evil", "prod", ""],
      ["refs/pull/7/merge", "prod", ""],
      ["refs/tags/main", "prod", ""],
      ["refs/pull/7/merge", "preview-prod", "preview-prod"],
      ["refs/heads/main", undefined, ""],
      ["refs/heads/main", "verify-prod", "verify-prod"],
      ["refs/heads/evil", "verify-prod", ""],
    ])
      expect([
        ref,
        evaluate(provider().attributeMapping["attribute.environment"], { ref, environment }),
      ]).toEqual([ref, expected]);
  });

  test("stops even a forced run if it is not as init would create it, and has a repair", async () => {
    world.logInAsOwner();
    await setUpByHand(world, ["prod"]);
    world.google.get(accountName(accountOf("up"))).bindings = [];
    const sound = structuredClone(provider());
    for (const [change, detail] of [
      [
        { attributeMapping: { ...sound.attributeMapping, "attribute.environment": "assertion.environment" } },
        "mapping",
      ],
      [{ disabled: true }, "is disabled"],
      [{ state: "DELETED" }, "is deleted"],
    ] as const) {
      Object.assign(provider(), change);
      world.forgetChanges();
      const { exitCode, stderr } = await world.init("prod", "--force");
      expect([exitCode, stderr, world.changes]).toEqual([1, expect.stringContaining(detail), []]);
      await world.askAdmin(stderr);
      expect(provider()).toMatchObject(sound);
      expect(provider().disabled).toBeFalsy();
    }
    world.google.get(world.poolOf()).json.state = "DELETED";
    expect((await world.audit("prod")).problems).toEqual([expect.stringContaining("pools undelete github")]);
  });
});

test("every other workload identity on an account or its project is a problem, and init revokes none", async () => {
  world.logInAsOwner();
  await setUpByHand(world, ["prod"]);
  const inPool = (rest: string) => `principalSet://iam.googleapis.com/${world.poolOf()}/${rest}`;
  const strangers = [
    [accountName(accountOf("preview")), inPool("attribute.environment/preview-dev"), "workloadIdentityUser"],
    [
      accountName(accountOf("verify")),
      inPool("attribute.x/'$(touch injected)'"),
      "serviceAccountTokenCreator",
    ],
    [accountName(accountOf("up")), inPool("attribute.ref/refs/heads/main"), "workloadIdentityUser"],
    [PROJECT, inPool("*"), "workloadIdentityUser"],
  ] as const;
  for (const [name, member, role] of strangers) world.google.grant(name, member, `roles/iam.${role}`);
  world.google.resources.delete(`${world.poolOf()}/providers/github`);
  expect([(await world.init("prod", "--force")).exitCode, world.changes]).toEqual([1, []]);
  expect((await world.audit("prod", "--unreviewed")).exitCode).toBe(1);

  const { problems } = await world.audit("prod");
  expect(problems).toEqual(strangers.map(([, member]) => expect.stringContaining(member)));
  await world.repair(problems);
  await world.mustInit("prod");
  expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
  expect(() => world.laptop.read("injected")).toThrow("ENOENT");
});

test("after --github and then --os-login, etcd-up may impersonate the login account", async () => {
  const OS_LOGIN = "npx --no etcd-on-gce init --stack prod --project my-prod-project --yes --os-login";
  const mayImpersonate = (job: string) =>
    world.google.allows(
      memberOf(accountOf(job)),
      IMPERSONATE,
      world.google.get(accountName(accountOf("ssh"))),
    );
  world.logInAsOwner();
  await world.mustInit("prod", REVIEWED);
  await world.laptop.must(OS_LOGIN);
  expect(["preview", "verify", "up"].filter(mayImpersonate)).toEqual(["up"]);
  expect((await world.audit("prod")).commands).toEqual([]);

  world.google.get(accountName(accountOf("ssh"))).bindings = [];
  expect((await world.audit("prod")).commands).toEqual([expect.stringMatching(/etcd-up@.*TokenCreator/)]);
});

test.each([true, false])(
  "an Editor is told which roles to ask for, if Google accepts the dump's name of a pool's permission: %s",
  async (isAccepted) => {
    world.logInToBoth(["roles/editor"]);
    world.enableApis(world.google.project("my-prod-project"));
    world.google.acceptsLongPermissionNames = isAccepted;
    const { exitCode, all } = await world.init("prod", REVIEWED);
    expect([exitCode, world.changes]).toEqual([1, []]);
    expect(all).toMatch(/PROBLEM +Permissions: you lack resourcemanager.projects.setIamPolicy/);
    expect(/(warning|not checked) .*identity pools/.exec(all)?.[1]).toBe(
      isAccepted ? "warning" : "not checked",
    );
    await world.askAdmin(all);
    await world.mustInit("prod", REVIEWED);
    expect(world.grants()).toHaveLength(3);
  },
);

test("someone who cannot read the pool is told the role, and cannot force the run", async () => {
  world.logInAsOwner();
  world.google.grant(PROJECT, "user:other@example.com", "roles/resourcemanager.projectIamAdmin");
  world.laptop.logIn("other@example.com");
  const { exitCode, all } = await world.init("prod", `${REVIEWED} --force`);
  expect([exitCode, all, world.changes]).toEqual([
    1,
    expect.stringContaining("workloadIdentityPoolAdmin"),
    [],
  ]);
});

describe("etcd-verify may list the backups", () => {
  const BACKUPS = "--backup-bucket my-backups --backup-project my-dev-project --backup-region us-east1";
  const backups = `npx --no etcd-on-gce init --stack prod --project my-prod-project --yes ${BACKUPS}`;
  const mayList = () =>
    world.google.allows(
      memberOf(accountOf("verify")),
      "storage.objects.list",
      world.google.get("buckets/my-backups"),
    );
  beforeEach(() => world.logInAsOwner());

  test("after --github and then --backup-bucket, and init says how to take the iam roles on the project from etcd-up", async () => {
    const up = memberOf(accountOf("up"));
    expect(await world.mustInit("prod", REVIEWED)).not.toContain("--backup-bucket");
    const revocations = (await world.laptop.must(backups)).match(/gcloud projects remove-iam.*/g) ?? [];
    expect([mayList(), revocations.length]).toEqual([true, 2]);
    await world.laptop.must(revocations.join("\n"));
    expect(await world.mustInit("prod", REVIEWED)).not.toContain("remove-iam-policy-binding");

    const mayActAs = (account: string) =>
      world.google.allows(up, "iam.serviceAccounts.actAs", world.google.get(accountName(account)));
    expect([mayActAs(accountOf("controller")), mayActAs(accountOf("verify"))]).toEqual([true, false]);
  });

  test("with both flags in one run", async () => {
    const output = await world.mustInit("prod", `${REVIEWED} ${BACKUPS}`);
    expect([mayList(), output.includes("init again")]).toEqual([true, false]);
    const up = memberOf(accountOf("up"));
    const may = (permission: string, on = accountName(accountOf("controller"))) =>
      world.google.allows(up, `iam.serviceAccounts.${permission}`, world.google.get(on));
    expect([may("actAs"), may("get"), may("actAs", PROJECT), may("setIamPolicy")]).toEqual([
      true,
      true,
      false,
      false,
    ]);
    expect((await world.audit("prod")).commands).toEqual([]);
  });

  test.each([
    ["may not read the bucket's policy", "getIamPolicy", "not checked"],
    ["may read it, but not change it", "setIamPolicy", "warning"],
  ])("after the command that init prints for someone who %s", async (_, denied, status) => {
    const { google } = world;
    await world.laptop.must(backups);
    google.grant("buckets/my-backups", memberOf(ADMIN), "roles/storage.admin");
    const allows = google.allows.bind(google);
    const denial = jest
      .spyOn(google, "allows")
      .mockImplementation((member, permission, on) =>
        on?.name === "buckets/my-backups" && permission === `storage.buckets.${denied}`
          ? false
          : allows(member, permission, on),
      );
    const output = await world.mustInit("prod", REVIEWED);
    denial.mockRestore();
    const [finding = ""] =
      new RegExp(`${status} +Backup bucket: .*etcd-verify[^]*?gcloud .*`).exec(output) ?? [];
    expect([mayList(), await world.askAdmin(finding), mayList()]).toEqual([
      false,
      [expect.any(String)],
      true,
    ]);
  });
});
