import { onBucket } from "../../../../cli/preflight/iam.ts";
import { containing } from "./outcome.ts";
import { accountNamed, BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene, writes, YOU_ADMINISTER } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});

const NAME = BACKUP_FLAGS.backupBucket;
const NIGHTLY = accountNamed("etcd-verify");
const grants = () => scene.grantsOn(onBucket(NAME));

test("a new stack gets the setting only after the bucket has been created and closed", async () => {
  expect((await scene.plan(BACKUP_FLAGS)).commands.join("\n")).toMatch(
    /^(?:(?!backupBucket=).)*set-iam-policy gs:..my-etcd-backups.*backupBucket=/s,
  );
});

test.each([
  [{ namePrefix: "blue" }, `blue-${CONTROLLERS}`],
  [{ serviceAccountEmail: accountNamed("vms") }, accountNamed("vms")],
])("with %j, the controllers are %s", async (settings, email) => {
  scene.set(settings).accounts.push({ email }, { email: CONTROLLERS });
  await scene.run(BACKUP_FLAGS);
  expect(grants()).toEqual([YOU_ADMINISTER, writes(email)]);
});

test("names soft delete before it creates a deployed stack's missing bucket again", async () => {
  expect((await (await scene.deploy()).plan(BACKUP_FLAGS)).warnings).toEqual([]);
  expect((await scene.set({ backupBucket: NAME }).plan(BACKUP_FLAGS)).warnings).toEqual(
    containing("gcloud storage restore"),
  );
});

test("warns about a bucket in the cluster's own project", async () => {
  expect((await scene.run({ ...BACKUP_FLAGS, backupProject: PROJECT })).warnings).toEqual(
    containing("the cluster's own project"),
  );
});

test("the permission to create the bucket is also tested in a Shared VPC's host project", async () => {
  scene.set({ subnetwork: `projects/${BACKUP_FLAGS.backupProject}/regions/us-west1/subnetworks/etcd` });
  expect((await scene.plan(BACKUP_FLAGS)).problems).toEqual([]);
});

describe("a program that does not read the stack's file", () => {
  test("is told which argument to add", async () => {
    scene.readsStackFile = false;
    const { text } = await scene.run(BACKUP_FLAGS);
    expect(text).toMatch(/^Give EtcdCluster .* backupBucket: "my-etcd-backups"$/m);
    expect(text).toContain(`whether your program runs the controllers as ${CONTROLLERS}`);
    expect(scene.settings.backupBucket).toBeUndefined();
  });

  test("can run it again after its own account has made backups", async () => {
    (await scene.set({ namePrefix: "blue" }).deploy(BACKUP_FLAGS)).readsStackFile = false;
    scene.accounts.push({ email: NIGHTLY });
    expect((await scene.run(BACKUP_FLAGS)).text).not.toContain("does not exist yet");
    expect(grants()).toContain(`roles/storage.legacyBucketReader serviceAccount:${NIGHTLY}`);
  });

  test("is not given a bucket to which its project uploads other files", async () => {
    await (await scene.deploy()).run(BACKUP_FLAGS);
    scene.readsStackFile = false;
    scene.buckets[NAME]?.objects.push("invoice.pdf");
    expect((await scene.plan(BACKUP_FLAGS)).problems).toEqual(containing("already holds objects"));
  });
});

describe.each([
  ["the default bucket", {}, PROJECT],
  ["a bucket from the flags", BACKUP_FLAGS, BACKUP_FLAGS.backupProject],
])("%s belongs to one cluster:", (_, flags, backupProject) => {
  beforeEach(async () => {
    (await scene.set({ deletionProtection: true }).deploy(flags)).resources = 0;
  });

  test("a copy of the stack's file may not keep it, even with the same account, or name it with the flags", async () => {
    Object.assign(scene, { stack: "staging", otherStacks: { dev: { settings: scene.settings } } });
    const named = { ...BACKUP_FLAGS, backupBucket: String(scene.settings.backupBucket), backupProject };
    for (const outcome of [await scene.plan(), await scene.plan(named)])
      expect(outcome).toMatchObject({
        isRefused: true,
        problems: containing("belongs to another cluster: it is the backupBucket of the stack dev"),
      });
  });

  test("a copy in another repository may not keep it either, and gets its own once the line is gone", async () => {
    const bucket = onBucket(String(scene.settings.backupBucket));
    const theirs = CONTROLLERS.replace(PROJECT, "their-project");
    scene.setPolicy(bucket, {
      bindings: [{ role: "roles/storage.objectCreator", members: [`serviceAccount:${theirs}`] }],
    });
    Object.assign(scene, { stack: "staging", resources: undefined, accounts: [] }).set({
      serviceAccountEmail: undefined,
    });
    const { isRefused, text } = await scene.plan();
    expect([isRefused, text]).toEqual([
      true,
      expect.stringContaining(`belongs to another cluster: ${theirs} may add backups`),
    ]);
    expect(text).toContain("Fix: remove backupBucket from Pulumi.staging.yaml");
    // The copied env file records who is on call only for dev.
    await scene.set({ backupBucket: undefined }).run({ onCall: ["none"] });
    expect(scene.settings.backupBucket).toBe(`${PROJECT}-staging-etcd-backups`);
  });

  test("after destroy, the stack keeps it, and is offered the restore instead of `pulumi up`", async () => {
    const { warnings, actions, nextCommands, next } = await scene.run();
    expect([warnings, actions, nextCommands.filter((command) => /restore|pulumi up/.test(command))]).toEqual([
      [],
      [],
      ["npx --no etcd-on-gce restore --stack dev latest"],
    ]);
    expect(next).toContain("To start with an empty cluster, run `pulumi up --stack dev` instead");
  });

  test("after destroy, a colleague who may not read its policy can still run init", async () => {
    scene.failures = [[/get-iam-policy gs:.*backups/, "HTTPError 403"]];
    expect((await scene.run()).text).toMatch(
      /not checked +Backup bucket: whether another cluster backs up to/,
    );
  });

  test("after destroy, backups that cannot be listed are not taken for none", async () => {
    scene.failures = [[/^backups/, "the request timed out"]];
    expect((await scene.plan(flags)).problems).toContainEqual(
      expect.stringMatching(/has backups of an earlier cluster.*timed out\n.*restore latest/),
    );
  });

  test("after destroy, a deleted account of the earlier cluster does not count", async () => {
    const bucket = onBucket(String(scene.settings.backupBucket));
    const policy = JSON.stringify(scene.policies[bucket.label]);
    scene.setPolicy(bucket, JSON.parse(policy.replace("serviceAccount:", "deleted:serviceAccount:")));
    scene.set({ namePrefix: "blue", serviceAccountEmail: undefined }).accounts = [];
    // `restore latest` would not take the backups of controllers with other names.
    expect((await scene.run(flags)).nextCommands).toContain("pulumi up --stack dev");
    expect(scene.grantsOn(bucket)).toContain(writes(`blue-${CONTROLLERS}`));
  });
});

test("init warns if the controllers may not add backups to a bucket that was made by hand", async () => {
  scene.set({ deletionProtection: true, backupBucket: "by-hand" }).addBucket("by-hand");
  expect((await scene.run()).warnings).toEqual([
    expect.stringMatching(/gs:..by-hand does not let .* add backups/),
  ]);
});

test.each([{ backupBucket: NAME }, { backupAdmin: "group:oncall@example.com" }])(
  "%j needs the other flags",
  async (flags) => {
    await expect(() => scene.plan(flags)).rejects.toThrow("together");
  },
);

test.each([
  [{ backupBucket: "" }, '--backup-bucket: got ""'],
  [{ backupBucket: "a;touch x" }, '--backup-bucket: got "a;touch x"'],
  [{ backupBucket: "gs://bucket/folder" }, "--backup-bucket: got"],
  [{ backupBucket: `${PROJECT}-pulumi` }, "the bucket for the state"],
  [{ backupProject: "My Project" }, '--backup-project: got "My Project"'],
  [{ backupRegion: "us-east1-b" }, "give a region"],
  [{ backupAdmin: "you@example.com" }, "write group:EMAIL"],
  [{ backupAdmin: "allUsers" }, "write group:EMAIL"],
])("%j is refused", async (flags, reason) => {
  await expect(() => scene.plan({ ...BACKUP_FLAGS, ...flags })).rejects.toThrow(reason);
});
