import { renderCheckResults } from "../../../../cli/preflight/checkResult.ts";
import type { OrgPolicy } from "../../../../cli/preflight/policies.ts";
import { containing } from "./outcome.ts";
import { BACKUP_FLAGS, PROJECT, Scene } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: undefined, alerts: false });
});

const NAME = `${PROJECT}-dev-etcd-backups`;
const location = (name = NAME) => scene.buckets[name]?.description.location?.toLowerCase();
const restrictTo = (listPolicy: NonNullable<OrgPolicy["listPolicy"]>) => {
  scene.orgPolicies["gcp.resourceLocations"] = { listPolicy };
};

test.each([
  ["us-west1", "us"],
  ["us-south1", "us"],
  ["europe-west1", "eu"],
  ["europe-west12", "eu"],
  ["europe-north2", "eu"],
  ["europe-west2", "europe-west2"],
  ["europe-west6", "europe-west6"],
  ["europe-west99", "europe-west99"],
  ["northamerica-northeast1", "northamerica-northeast1"],
  ["asia-east1", "asia-east1"],
])(
  "the default bucket of a cluster in %s is in %s, and a rerun has nothing to do",
  async (region, expected) => {
    scene.regions = [region];
    const { warnings, actions = [] } = await scene.run({ region });
    expect([location(), warnings]).toEqual([expected, []]);
    const title = actions.find(({ command }) => command?.includes(`create gs://${NAME}`))?.title;
    expect(title).toMatch(
      region === expected
        ? `in the region ${region} `
        : new RegExp(`in the multi-region ${expected} .*bills the replication of every upload`),
    );
    expect(await scene.plan({ region })).toMatchObject({ actions: [], warnings: [] });
  },
);

test.each([
  [{ allValues: "ALLOW" }, "us"],
  [{ allowedValues: ["in:us-locations"] }, "us-west1"],
  [{ allowedValues: ["us", "us-west1"] }, "us-west1"],
  [{ deniedValues: ["us-east4"] }, "us-west1"],
] as const)("with the location policy %j, it is in %s", async (policy, expected) => {
  restrictTo(policy);
  const { text } = await scene.run();
  expect([location(), text.includes("because the project has a policy")]).toEqual([
    expected,
    expected !== "us",
  ]);
});

test("it stays in the region if the policy cannot be read", async () => {
  scene.failures = [[/gcp.resourceLocations/, "403"]];
  expect((await scene.run()).text).toContain("because init could not read");
  expect(location()).toBe("us-west1");
});

test("a project in no organisation has no policy to read", async () => {
  restrictTo({ allowedValues: ["in:us-locations"] });
  scene.standaloneProjects = [PROJECT];
  await scene.run();
  expect(location()).toBe("us");
});

test.each(["US-WEST1", "US"])(
  "an existing bucket in %s is recognised, whatever the policy is now",
  async (where) => {
    if (where === "US") restrictTo({ allowedValues: ["us-west1"] });
    scene.addBucket(NAME, PROJECT, { location: where });
    const { warnings, commands, results } = await scene.run();
    expect([warnings, commands.filter((command) => command.includes(`create gs://${NAME}`))]).toEqual([
      [],
      [],
    ]);
    expect(renderCheckResults(results)).toContain(
      where === "US" ? "survives the loss" : "cannot be read while",
    );
    expect((await scene.up().run({ backupAdmin: "user:zoe@example.com" })).warnings).toEqual([]);
  },
);

describe("--backup-region with the cluster's region", () => {
  const flags = { backupRegion: "US-WEST1" };
  const warning = containing("cannot be read while us-west1 is down");

  test("keeps the default bucket there, with a warning, and can be repeated or left out later", async () => {
    expect([(await scene.run(flags)).warnings, location()]).toEqual([warning, "us-west1"]);
    expect(await scene.plan()).toMatchObject({ actions: [], warnings: [] });
    expect(await scene.up().plan(flags)).toMatchObject({ actions: [], warnings: warning });
  });

  test("also works for a bucket of the user's choice", async () => {
    const { warnings } = await scene.run({ ...BACKUP_FLAGS, ...flags });
    expect([warnings, location(BACKUP_FLAGS.backupBucket)]).toEqual([warning, "us-west1"]);
  });

  test("says so if it comes too late", async () => {
    await scene.run();
    expect((await scene.plan(flags)).warnings).toEqual(containing("is in us, not in us-west1"));
  });

  test("is refused for a stack that has no default bucket", async () => {
    await expect(() => scene.set({ deletionProtection: false }).plan(flags)).rejects.toThrow(
      "--backup-region: this stack does not use the default bucket",
    );
  });
});

test("a location that the backup project's policy forbids is found before anything is created", async () => {
  restrictTo({ allowedValues: ["us-west1"] });
  expect((await scene.plan(BACKUP_FLAGS)).problems).toEqual(containing("forbids a bucket in us-east1"));
});
