import { hash } from "node:crypto";
import { CREATED_BY_INIT } from "../../../../cli/init/decide/answers/vmAccount.ts";
import { renderCheckResults } from "../../../../cli/preflight/checkResult.ts";
import { onBucket } from "../../../../cli/preflight/iam.ts";
import { applyAction } from "./effects.ts";
import { containing } from "./outcome.ts";
import {
  accountNamed,
  BACKUP_FLAGS,
  CONTROLLERS,
  PROJECT,
  Scene,
  SECRET,
  writes,
  YOU_ADMINISTER,
} from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: undefined, alerts: false });
});

const NAME = `${PROJECT}-dev-etcd-backups`;
const grants = () => scene.grantsOn(onBucket(NAME));

test.each([
  [undefined, 888],
  [15, 3552],
])("with backupIntervalMinutes %s, the checks name %i billed copies", async (minutes, copies) => {
  expect(renderCheckResults((await scene.set({ backupIntervalMinutes: minutes }).plan()).results)).toMatch(
    new RegExp(`bills for ${copies} copies.*another project and region.*--backup-bucket`, "s"),
  );
});

test.each([
  ["My.Stack", `${PROJECT}-my-stack-etcd-backups`],
  ["x".repeat(60), `${PROJECT}-${"x".repeat(28)}-etcd-backups-${hash("sha256", "x".repeat(60)).slice(0, 6)}`],
  ["x".repeat(35), `${PROJECT}-${"x".repeat(35)}-etcd-backups`],
])("the stack %s, which has no file, gets the valid name %s", async (stack, name) => {
  await Object.assign(scene, { stack, settings: {} }).run();
  expect([scene.settings.backupBucket, name in scene.buckets]).toEqual([name, true]);
});

test("the flags replace the default bucket", async () => {
  await scene.run(BACKUP_FLAGS);
  expect([scene.settings.backupBucket, NAME in scene.buckets]).toEqual(["my-etcd-backups", false]);
});

test("a program that does not read the stack's file gets a warning, and neither a bucket nor an account", async () => {
  scene.readsStackFile = false;
  const { text, warnings } = await scene.set({ deletionProtection: undefined }).run();
  expect(warnings).toEqual([expect.stringContaining("adds no backups or alerts")]);
  expect(text).not.toMatch(/etcd-backups|service account|serviceAccountEmail/);
});

describe("creates neither a bucket nor an account, and does not warn", () => {
  async function expectNoBackups(): Promise<void> {
    const { text, warnings } = await scene.run();
    expect([warnings, text]).toEqual([
      [],
      expect.not.stringMatching(/etcd-backups|service account|serviceAccountEmail/),
    ]);
  }

  test.each([{ deletionProtection: false }, { backupBucket: "" }, { backupBucket: SECRET }])(
    "with %j",
    async (settings) => {
      scene.set(settings);
      await expectNoBackups();
    },
  );

  test("for a stack with resources", async () => {
    (await scene.set({ backupBucket: "" }).deploy()).set({ backupBucket: undefined }).accounts = [];
    await expectNoBackups();
  });
});

describe("stops, and names the ways out,", () => {
  async function expectProblem(reason: string): Promise<void> {
    const waysOut = /--backup-bucket, --backup-project and --backup-region.*\n.*etcd-on-gce:backupBucket: ""/;
    expect((await scene.plan()).problems.filter((text) => text.includes(reason))).toEqual([
      expect.stringMatching(waysOut),
    ]);
  }

  /** Also with --force, and until the user decides to go without backups. */
  async function expectRefused(reason: string): Promise<void> {
    await expectProblem(reason);
    expect((await scene.plan()).isRefused).toBe(true);
    expect((await scene.set({ backupBucket: "" }).plan()).problems).toEqual([]);
  }

  test("if the bucket is empty, but someone has been given access to it", async () => {
    scene.addBucket(NAME);
    scene.grant(onBucket(NAME), "group:analysts@example.com", "roles/storage.objectViewer");
    await expectRefused("was not created for this stack");
  });

  test("if the bucket holds other data", async () => {
    scene.addBucket(NAME).objects.push("invoice.pdf");
    await expectRefused("already holds objects");
  });

  test("if the bucket is empty, but in another region", async () => {
    scene.addBucket(NAME, PROJECT, { location: "EUROPE-WEST1" });
    await expectRefused("was not created for this stack");
  });

  test("if a deleted bucket of that name can still be recovered, unless it is forced", async () => {
    scene.deletedBuckets[NAME] = new Date("2030-01-01T00:00:00Z");
    await expectProblem("can be recovered until");
    expect((await scene.plan()).commands.join("\n")).toMatch(
      new RegExp(`create gs://${NAME}.*backupBucket=${NAME}`, "s"),
    );
  });

  test.each([CREATED_BY_INIT, undefined])(
    "if the controllers' account exists with the description %s, and the file does not name it",
    async (description) => {
      scene.accounts.push({ email: CONTROLLERS, description });
      await expectProblem("set namePrefix");
      await scene.set({ namePrefix: "blue" }).run();
      expect(grants()).toEqual([YOU_ADMINISTER, writes(`blue-${CONTROLLERS}`)]);
    },
  );

  test("if the account that the file names does not exist", async () => {
    scene.set({ serviceAccountEmail: accountNamed("vms") });
    await expectRefused("does not exist");
  });

  test("if the file names the account in an encrypted value", async () => {
    scene.set({ serviceAccountEmail: SECRET }).accounts.push({ email: CONTROLLERS });
    await expectRefused("serviceAccountEmail is encrypted");
  });
});

test("an account that the file names may add backups", async () => {
  const email = accountNamed("vms");
  scene.accounts.push({ email }, { email: CONTROLLERS });
  await scene.set({ serviceAccountEmail: email }).run();
  expect([scene.settings.serviceAccountEmail, grants()]).toEqual([email, [YOU_ADMINISTER, writes(email)]]);
});

test("killed after any of its steps, a rerun finishes the backups", async () => {
  const { actions = [] } = await scene.plan();
  expect(actions.length).toBeGreaterThan(10);
  for (const done of actions.keys()) {
    scene = new Scene().set({ deletionProtection: undefined, alerts: false });
    for (const action of actions.slice(0, done)) applyAction(scene, action);
    expect(scene.settings.backupBucket).toBeUndefined();
    expect((await scene.run()).warnings).toEqual([]);
    expect(scene.settings).toMatchObject({ backupBucket: NAME, serviceAccountEmail: CONTROLLERS });
    expect(grants()).toEqual([YOU_ADMINISTER, writes(CONTROLLERS)]);
  }
});

test("--backup-admin works alone, also in a rerun and once the stack is deployed", async () => {
  const flags = { backupAdmin: "group:oncall@example.com" };
  await scene.run(flags);
  const first = ["roles/storage.admin group:oncall@example.com", writes(CONTROLLERS)];
  expect([grants(), (await scene.plan(flags)).actions]).toEqual([first, []]);

  await scene.up().run({ backupAdmin: "user:zoe@example.com" });
  expect(grants()).toEqual([...first, "roles/storage.admin user:zoe@example.com"].sort());
});

test("after a late change of region, it warns that the bucket stays behind", async () => {
  await scene.run();
  expect((await scene.run({ region: "europe-west1" })).warnings).toEqual(
    containing("is in us, not in europe-west1"),
  );
});

test("two long names that begin alike get a bucket each", async () => {
  for (const end of ["a", "b"])
    await scene.switchTo(`${"x".repeat(40)}-${end}`, { namePrefix: end, alerts: false }).run();
  expect(Object.keys(scene.buckets).filter((name) => name.includes("-etcd-backups"))).toHaveLength(2);
});

test("a long name that an earlier release has only cut is still the default bucket", async () => {
  const backupBucket = `${PROJECT}-${"x".repeat(35)}-etcd-backups`;
  scene.stack = "x".repeat(60);
  await scene.deploy({ backupBucket, backupProject: PROJECT, backupRegion: "us-west1" });
  await scene.run({ backupAdmin: "user:ann@example.com" });
  expect(scene.grantsOn(onBucket(backupBucket))).toContain("roles/storage.admin user:ann@example.com");
});
