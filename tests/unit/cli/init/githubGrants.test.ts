import { onBucket, onProject, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { GitHubScene, TEAM } from "./gitHubScene.ts";
import { containing } from "./outcome.ts";
import { accountNamed, BACKUP_FLAGS, CONTROLLERS, PROJECT, writes, YOU_ADMINISTER } from "./scene.ts";

// Who can log in as the workflows' accounts, what those may do, and the order of the commands that repair either.

let scene: GitHubScene;
beforeEach(async () => {
  scene = await new GitHubScene().protect([TEAM]).setUp();
});

const changeProvider = (fields: object) => Object.assign(scene.oidcProvider ?? {}, fields);

test.each([
  ["enterprise", false, []],
  ["team", false, ["preview"]],
  ["hidden", true, ["preview"]],
  ["hidden", false, ["preview", "up"]],
  ["free", false, ["preview", "verify", "up"]],
] as const)(
  "made private on the %s plan, with --safe-only %s, the pool's update follows the revocations for %j",
  async (plan, safeOnly, jobs) => {
    expect((await scene.makePrivate(plan).plan({ safeOnly })).isRefused).toBe(true);
    expect((await scene.audit({ safeOnly })).problems.filter((text) => /^gcloud /m.test(text))).toEqual(
      containing(...jobs.map((job) => `as etcd-${job} without`), "only while it is public"),
    );
  },
);

test.each([
  [{ attributeCondition: undefined }, /the condition "".*update-oidc .*--attribute-condition="assertion/s],
  [
    { oidc: { issuerUri: "https://example.com" } },
    /a different issuer.*update-oidc .*--issuer-uri=https:..token/s,
  ],
  [
    { oidc: { issuerUri: "https://token.actions.githubusercontent.com", jwksJson: "{}" } },
    /uploaded signing keys/,
  ],
])("a provider with %j stops even a forced run", async (fields, finding) => {
  changeProvider(fields);
  expect(await scene.plan()).toMatchObject({ isRefused: true, problems: [expect.stringMatching(finding)] });
});

test.each<[string, RegExp, () => unknown]>([
  [
    "role",
    /etcd-preview.*cryptoKeyDecrypter/,
    () => {
      const policies = JSON.stringify(scene.policies);
      scene.policies = JSON.parse(policies.replace(/cryptoKeyDecrypter(?=[^}]*etcd-preview)/, "viewer"));
    },
  ],
  ["API", /enable sts/, () => scene.apis.splice(scene.apis.indexOf("sts.googleapis.com"), 1)],
])(
  "a missing %s, which would bring an older grant to life, waits for the protection",
  async (_, command, remove) => {
    remove();
    expect((await scene.audit()).commands).toEqual([expect.stringMatching(command)]);
    Object.assign(scene.protection, { preview: new GitHubScene().protect([]).protection.preview });
    expect(await scene.plan()).toMatchObject({
      isRefused: true,
      problems: expect.arrayContaining(containing("as etcd-preview without the protection")),
    });
    expect((await scene.audit({ reviewer: [TEAM] })).commands).toEqual(
      containing("environments/preview-dev"),
    );
    // The step reads the protection of these jobs back before it runs.
    expect((await scene.plan({ reviewer: [TEAM] })).actions?.at(-1)).toMatchObject({
      command: expect.stringMatching(command),
      admits: { jobs: expect.arrayContaining(["preview"]) },
    });
  },
);

test.each([
  ["the default bucket", {}],
  ["a bucket from the flags", BACKUP_FLAGS],
])(
  "--github after %s lets etcd-verify list the backups, and etcd-up act only as the controllers",
  async (_, flags) => {
    scene = new GitHubScene().protect([TEAM]).set({ deletionProtection: true, alerts: false });
    scene.hasGitHubFlag = false;
    await scene.run(flags);
    scene.hasGitHubFlag = true;
    expect((await scene.plan()).text).not.toContain("init again");
    const [verify, up] = ["verify", "up"].map((job) => `serviceAccount:${accountNamed(`etcd-${job}`)}`);
    expect((await scene.setUp()).grantsOn(onBucket(String(scene.settings.backupBucket)))).toEqual([
      YOU_ADMINISTER,
      `roles/storage.legacyBucketReader ${verify}`,
      writes(CONTROLLERS),
    ]);
    expect(scene.grantsOn(onProject(PROJECT)).join("\n")).not.toMatch(/roles.iam.*etcd-up|roles.storage/);
    expect(scene.grantsOn(onServiceAccount(CONTROLLERS, PROJECT))).toContain(
      `roles/iam.serviceAccountUser ${up}`,
    );
    expect(await scene.audit()).toMatchObject({ problems: [], commands: [] });
  },
);

test("with serviceAccountEmail, etcd-up may act only as that account", async () => {
  const email = accountNamed("vms");
  scene = new GitHubScene().protect([]).set({ serviceAccountEmail: email });
  scene.accounts.push({ email });
  expect(
    (await scene.setUp({ unreviewed: true }))
      .grantsOn(onServiceAccount(email, PROJECT))
      .filter((grant) => grant.includes("etcd-up")),
  ).toEqual([`roles/iam.serviceAccountUser serviceAccount:${accountNamed("etcd-up")}`]);
  expect(scene.grantsOn(onProject(PROJECT)).join("\n")).not.toMatch(/roles.iam.*etcd-up/);
  expect((await scene.audit({ unreviewed: true })).commands).toEqual([]);
});
