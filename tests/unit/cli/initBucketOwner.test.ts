import { BackupWorld, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { ADMIN, INIT, YOU } from "../../cannedGoogle/world.ts";

// A backup bucket belongs to one cluster. init/backups.test.ts has more decisions.

const world = new BackupWorld("quick");
const STAGING = `${INIT} --stack staging --project my-staging-project`;
const RESTORE = "npx --no etcd-on-gce restore --stack dev latest";

beforeEach(() => world.laptop.editStackFile({ deletionProtection: true }));

describe("with the default bucket", () => {
  beforeEach(() => world.prepare(`${INIT}\nsource Pulumi.dev.env\npulumi up --stack dev`));

  test("a copy of the stack's file may not keep it in another repository, even with --force, and gets its own once the line is gone", async () => {
    const staging = world.addProject("my-staging-project");
    world.google.grant(staging.name, memberOf(YOU), "roles/owner");
    world.enableApis(staging);
    await world.laptop.must(
      "grep -vE 'secretsprovider|gcp:project|serviceAccountEmail' Pulumi.dev.yaml >Pulumi.staging.yaml",
    );
    world.google.changes.length = 0;
    world.laptop.editStackFile({ backupBucket: undefined });
    const { exitCode, all } = await world.laptop.type(`${STAGING} --force`);
    expect([exitCode, world.google.changes]).toEqual([1, []]);
    expect(all).toContain(`belongs to another cluster: ${CONTROLLERS} may add backups`);
    expect(all).toContain("Fix: remove backupBucket from Pulumi.staging.yaml");

    await world.laptop.must(
      `grep -v backupBucket Pulumi.staging.yaml >copy\nmv copy Pulumi.staging.yaml\n${STAGING}`,
    );
    expect(world.laptop.read("Pulumi.staging.yaml")).toContain("my-staging-project-staging-etcd-backups");
  });

  describe("after destroy", () => {
    beforeEach(() => {
      for (const stack of world.laptop.pulumi.stacks) stack.resourceCount = 0;
    });

    test("the stack keeps it, and is offered the restore instead of `pulumi up`", async () => {
      const output = await world.laptop.must(INIT);
      expect(output).not.toMatch(/^ {2}warning|It will/m);
      expect(nextCommands(output).filter((command) => /restore|pulumi up/.test(command))).toEqual([RESTORE]);
      expect(output).toContain("To start with an empty cluster, run `pulumi up --stack dev` instead");
    });

    test("a colleague who may not read the bucket's policy can still run init", async () => {
      const output = await world.laptop.must(INIT, ADMIN);
      expect(output).toMatch(/not checked +Backup bucket: whether another cluster backs up to/);
    });
  });
});

test("a new stack is not ready while the bucket in its file does not exist", async () => {
  world.laptop.editStackFile({ backupBucket: "my-etcd-backups" });
  const { exitCode, all } = await world.laptop.type(INIT);
  expect([exitCode, all]).toEqual([1, expect.stringMatching(/PROBLEM .*my-etcd-backups .* does not exist/)]);
  expect(await world.mustInit()).not.toMatch(/^ {2}warning/m);
});
