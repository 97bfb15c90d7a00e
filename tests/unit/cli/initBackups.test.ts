import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { softDeleteBucket } from "../../cannedGoogle/apis/storage.ts";
import {
  BACKUP_FLAGS,
  BACKUP_PROJECT,
  BackupWorld,
  BUCKET,
  CONTROLLERS,
  NIGHTLY,
  testBackupBucket,
} from "../../cannedGoogle/backupBucket.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, PROJECT, YOU } from "../../cannedGoogle/world.ts";

const world = new BackupWorld("quick");
const YOU_ADMINISTER = `roles/storage.admin ${memberOf(YOU)}`;
const writes = (email: string) => `roles/storage.objectCreator ${memberOf(email)}`;

testBackupBucket(world);

test.each([1, 2])("killed after %i of its 3 actions, a rerun finishes the bucket", async (done) => {
  await world.deploy();
  world.addAccount(NIGHTLY);
  const commands = await world.planned();
  expect(commands).toHaveLength(3);
  await world.laptop.must(commands.slice(0, done).join("\n"));
  // No backup can arrive while the project's Viewers could still read it.
  expect(world.grants()).not.toContain(writes(CONTROLLERS));

  await world.mustInit();
  expect(world.grants()).toEqual([
    YOU_ADMINISTER,
    `roles/storage.legacyBucketReader ${memberOf(NIGHTLY)}`,
    writes(CONTROLLERS),
  ]);
  expect(world.google.get(BUCKET).json.lifecycle.rule).toHaveLength(1);
  expect(await world.planned()).toEqual([]);
});

test("a new stack gets the setting only after the bucket has been created and closed", async () => {
  const commands = await world.planned();
  const indexOf = (text: string) => commands.findIndex((command) => command.includes(text));
  expect(indexOf("set-iam-policy gs://my-etcd-backups")).toBeGreaterThan(0);
  expect(indexOf("backupBucket=")).toBeGreaterThan(indexOf("set-iam-policy gs://my-etcd-backups"));
});

test.each([
  [{ namePrefix: "blue" }, `blue-${CONTROLLERS}`],
  [
    { serviceAccountEmail: `vms@${PROJECT}.iam.gserviceaccount.com` },
    `vms@${PROJECT}.iam.gserviceaccount.com`,
  ],
])("with %j, the controllers are %s", async (settings, email) => {
  world.laptop.editStackFile(settings);
  for (const account of [email, CONTROLLERS]) world.addAccount(account);
  await world.mustInit();
  expect(world.grants()).toEqual([YOU_ADMINISTER, writes(email)]);
});

test("an administrator's name stays text, and a later one is added to the first", async () => {
  await world.mustInit();
  const admin = "user:o'brien$(id>injected)`id`%s@example.com";
  await world.mustInit(`--backup-admin '${admin.replace("'", "'\\''")}'`);
  expect(world.grants()).toEqual([`roles/storage.admin ${admin}`, YOU_ADMINISTER, writes(CONTROLLERS)]);
  expect(existsSync(join(world.laptop.fork, "injected"))).toBe(false);
});

test("only warns about the settings of a bucket that holds backups, with a command that works", async () => {
  await world.deploy();
  await world.mustInit();
  world.addObject("backup.db");
  const { json } = world.google.get(BUCKET);
  json.lifecycle = undefined;
  const output = await world.mustInit("--backup-region europe-west1");
  expect(json.lifecycle).toBeUndefined();
  expect(output).toMatch(/warning .* is in us-east1, not in europe-west1/);

  await world.laptop.must(/^ +(FILE=.*)$/m.exec(output)?.[1] ?? "false");
  expect(json.lifecycle.rule).toHaveLength(1);
});

test("warns that ACLs keep backups readable without uniform access, with a command that works", async () => {
  await world.deploy();
  await world.laptop.must(
    `gcloud storage buckets create gs://my-etcd-backups --project=${BACKUP_PROJECT} --location=us-east1`,
  );
  world.laptop.editStackFile({ backupBucket: "my-etcd-backups" });
  world.addObject("backup.db");
  const warning = /warning .*ACLs.*Viewers.*\n.*\n +(gcloud .*)/;
  const output = await world.mustInit();
  expect(output).toMatch(warning);

  await world.laptop.must(warning.exec(output)?.[1] ?? "false");
  expect(await world.mustInit()).not.toContain("ACLs");
});

test("names soft delete before it creates a deployed stack's missing bucket again", async () => {
  await world.deploy();
  expect((await world.init("--dry-run")).all).not.toContain("storage restore");
  world.laptop.editStackFile({ backupBucket: "my-etcd-backups" });
  expect(await world.mustInit()).toMatch(/gcloud storage restore.*It will:/s);
});

test("goes ahead, with a warning, if Google cannot list the deleted buckets", async () => {
  await world.deploy();
  world.google.hasOutage = true;
  expect(await world.mustInit()).toMatch(
    /warning .*could not check whether gs:..my-etcd-backups was deleted/,
  );
  expect(world.grants()).toContain(YOU_ADMINISTER);
});

test("a deployed stack's deleted state bucket is not created again without --force either", async () => {
  await world.deploy();
  softDeleteBucket(world.google, `${PROJECT}-pulumi`);
  world.laptop.pulumi.stacks.pop();
  const { exitCode, all } = await world.laptop.type(INIT);
  expect([exitCode, world.google.changes]).toEqual([1, []]);
  expect(all).toMatch(/PROBLEM +State bucket: .* was deleted, and can be recovered until/);
  await world.laptop.must(`${INIT} --force`);
  expect(world.google.get(`buckets/${PROJECT}-pulumi`).json.versioning).toEqual({ enabled: true });
});

test("a program that does not read the stack's file is told which argument to add", async () => {
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n');
  const output = await world.mustInit();
  expect(output).toMatch(/^Give EtcdCluster .* backupBucket: "my-etcd-backups"$/m);
  expect(output).toContain(`whether your program runs the controllers as ${CONTROLLERS}`);
  expect(world.setting).toBeUndefined();
});

test("such a program can run it again after its own account has made backups", async () => {
  await world.deploy();
  await world.mustInit();
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", { namePrefix: "blue" });\n');
  world.google.resources.delete(accountName(CONTROLLERS));
  const bucket = world.google.get(BUCKET);
  bucket.bindings = bucket.bindings.filter(({ role }) => role === "roles/storage.admin");
  world.addAccount(`blue-${CONTROLLERS}`);
  world.google.grant(BUCKET, memberOf(`blue-${CONTROLLERS}`), "roles/storage.objectCreator");
  world.addObject("20261230T120000Z-blue-controller-0-3.6.17.db");
  world.addAccount(NIGHTLY);

  expect(await world.mustInit()).not.toContain("does not exist yet");
  expect(world.grants()).toContain(`roles/storage.legacyBucketReader ${memberOf(NIGHTLY)}`);
});

test("such a program is not given a bucket to which its project uploads other files", async () => {
  await world.deploy();
  await world.mustInit();
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n');
  world.addObject("invoice.pdf");
  const { exitCode, all } = await world.init();
  expect([exitCode, all]).toEqual([1, expect.stringContaining("already holds objects")]);
});

test("the commands of a dry run stop if the bucket exists by the time that they are pasted", async () => {
  await world.deploy();
  const { stdout: commands } = await world.init("--dry-run");
  await world.laptop.must(commands);
  world.google.grant(BUCKET, "group:oncall@example.com", "roles/storage.admin");
  const grants = world.grants();
  const { exitCode } = await world.laptop.type(commands);
  expect([exitCode, world.grants()]).toEqual([1, grants]);
});

test("warns about a bucket in the cluster's own project", async () => {
  expect(await world.mustInit(`--backup-project ${PROJECT}`)).toMatch(/warning .* the cluster's own project/);
});

describe("changes nothing", () => {
  async function expectRefused(reason: string, flags = ""): Promise<void> {
    const { exitCode, all } = await world.init(flags);
    expect([exitCode, all, world.google.changes]).toEqual([1, expect.stringContaining(reason), []]);
  }

  test("if the backup project cannot be read", () =>
    expectRefused("the project no-such-project cannot be read", "--backup-project no-such-project"));

  test("if the backup project has no billing account", () => {
    world.backupProject.hasBilling = false;
    return expectRefused(`gcloud billing projects link ${BACKUP_PROJECT}`);
  });

  test("if you may not create a bucket there", () => {
    world.backupProject.bindings = [{ role: "roles/viewer", members: [memberOf(YOU)] }];
    return expectRefused(`you lack storage.buckets.create on the project ${BACKUP_PROJECT}`);
  });

  test("if it cannot tell whose the bucket is", () => {
    world.backupProject.bindings = [];
    world.google.add(BUCKET, world.backupProject);
    world.google.grant(BUCKET, memberOf(YOU), "roles/storage.admin");
    return expectRefused("may not be in the project");
  });

  test("if it cannot read the bucket's policy", () => {
    world.google.add(BUCKET, world.backupProject, { name: "my-etcd-backups" });
    return expectRefused(`get roles/storage.admin on the project ${BACKUP_PROJECT}`);
  });

  test.each([
    ["--backup-bucket my-etcd-backups", "together"],
    ["--backup-admin group:oncall@example.com", "together"],
    [`${BACKUP_FLAGS} --backup-bucket ''`, '--backup-bucket: got ""'],
    [`${BACKUP_FLAGS} --backup-bucket 'a;touch x'`, '--backup-bucket: got "a;touch x"'],
    [`${BACKUP_FLAGS} --backup-bucket gs://bucket/folder`, "--backup-bucket: got"],
    [`${BACKUP_FLAGS} --backup-bucket ${PROJECT}-pulumi`, "the bucket for the state"],
    [`${BACKUP_FLAGS} --backup-project 'My Project'`, '--backup-project: got "My Project"'],
    [`${BACKUP_FLAGS} --backup-region us-east1-b`, "give a region"],
    [`${BACKUP_FLAGS} --backup-region US-WEST1`, "the cluster's region"],
    [`${BACKUP_FLAGS} --backup-admin you@example.com`, "write group:EMAIL"],
    [`${BACKUP_FLAGS} --backup-admin allUsers`, "write group:EMAIL"],
  ])("with %s", async (flags, reason) => {
    const { exitCode, all } = await world.laptop.type(`${INIT} --force ${flags}`);
    expect([exitCode, all, world.google.changes]).toEqual([2, expect.stringContaining(reason), []]);
  });
});
