import { existsSync } from "node:fs";
import { join } from "node:path";
import { softDeleteBucket } from "../../cannedGoogle/apis/storage.ts";
import {
  BACKUP_PROJECT,
  BackupWorld,
  BUCKET,
  CONTROLLERS,
  NIGHTLY,
  testBackupBucket,
} from "../../cannedGoogle/backupBucket.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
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

test("the commands of a dry run stop if the bucket exists by the time that they are pasted", async () => {
  await world.deploy();
  const { stdout: commands } = await world.init("--dry-run");
  await world.laptop.must(commands);
  world.google.grant(BUCKET, "group:oncall@example.com", "roles/storage.admin");
  const grants = world.grants();
  const { exitCode } = await world.laptop.type(commands);
  expect([exitCode, world.grants()]).toEqual([1, grants]);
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
});
