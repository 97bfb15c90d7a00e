import { softDeleteBucket } from "./apis/storage.ts";
import { nextCommands } from "./backups.ts";
import { accountName, type Json, memberOf, type Project } from "./cloud.ts";
import type { Gcloud } from "./laptop.ts";
import { INIT, PROJECT, World, YOU } from "./world.ts";

// `init` pauses while a new account propagates.
jest.mock("../../cli/clock", () => require("../fakeClock.ts"));

export const BACKUP_PROJECT = "my-backup-project";
export const BUCKET = "buckets/my-etcd-backups";
export const BACKUP_FLAGS = `--backup-bucket my-etcd-backups --backup-project ${BACKUP_PROJECT} --backup-region us-east1`;
export const CONTROLLERS = `etcd-controller@${PROJECT}.iam.gserviceaccount.com`;
export const NIGHTLY = `etcd-verify@${PROJECT}.iam.gserviceaccount.com`;

/** What the manual of 0.5.0 had users run. Their buckets must stay valid. */
const byHand = (bucket: string, admin = memberOf(YOU)) => `
echo '{"rule": [{"action": {"type": "Delete"}, "condition": {"age": 30}}]}' >"$HOME/rules.json"
echo '{"bindings": [{"role": "roles/storage.objectCreator", "members": ["${memberOf(CONTROLLERS)}"]}, {"role": "roles/storage.admin", "members": ["${admin}"]}]}' >"$HOME/policy.json"
gcloud storage buckets create gs://${bucket} --project=${BACKUP_PROJECT} --location=us-east1 --uniform-bucket-level-access --public-access-prevention --retention-period=7d
gcloud storage buckets update gs://${bucket} --project=${BACKUP_PROJECT} --lifecycle-file="$HOME/rules.json"
gcloud storage buckets set-iam-policy gs://${bucket} "$HOME/policy.json" --project=${BACKUP_PROJECT} --quiet`;

/** An Owner of the cluster's project and of the one for backups. */
export class BackupWorld extends World {
  constructor(gcloud: Gcloud) {
    super(gcloud);
    beforeEach(() => {
      this.logIn(["roles/owner"]);
      this.enableApis();
      this.google.grant(this.addProject(BACKUP_PROJECT).name, memberOf(YOU), "roles/owner");
    });
  }

  get backupProject(): Project {
    return this.google.project(BACKUP_PROJECT);
  }

  async deploy(): Promise<void> {
    await this.prepare(`${INIT}\nsource Pulumi.dev.env\npulumi up --stack dev`);
    this.google.changes.length = 0;
  }

  init(flags = "") {
    return this.laptop.type(`${INIT} ${BACKUP_FLAGS} ${flags}`);
  }

  mustInit(flags = ""): Promise<string> {
    return this.laptop.must(`${INIT} ${BACKUP_FLAGS} ${flags}`);
  }

  /** The commands that `init` would run. */
  async planned(flags = ""): Promise<string[]> {
    const { stdout, all, exitCode } = await this.init(`--dry-run --format json ${flags}`);
    if (exitCode !== 0) throw new Error(all);
    return JSON.parse(stdout).commands.map(({ command }: Json) => command);
  }

  addAccount(email: string): void {
    this.google.add(accountName(email), this.project, { email });
  }

  addObject(name: string): void {
    this.google.call(YOU, `POST /upload/storage/v1/b/my-etcd-backups/o?name=${name}`);
  }

  /** Each role on the bucket, with one of its members. */
  grants(bucket = BUCKET): string[] {
    const { bindings } = this.google.get(bucket);
    return bindings.flatMap(({ role, members }) => members.map((member) => `${role} ${member}`)).sort();
  }

  get account(): string | undefined {
    return this.laptop.stackFile.config["etcd-on-gce:serviceAccountEmail"];
  }

  get setting(): string | undefined {
    return this.laptop.stackFile.config["etcd-on-gce:backupBucket"];
  }
}

/** The cases of `init --backup-bucket` that depend on what gcloud sends and prints. */
export function testBackupBucket(world: BackupWorld): void {
  const shapeOf = (bucket: string) => {
    const { name, metageneration, ...json } = world.google.get(bucket).json;
    return { json, grants: world.grants(bucket) };
  };

  test("one run prepares a new stack, whose first up makes a backup, and a rerun has nothing to do", async () => {
    world.project.apis.delete("iam");
    const output = await world.mustInit();
    expect(output).not.toMatch(/^ {2}warning|init again/m);
    expect(world.account).toBe(CONTROLLERS);
    expect(world.google.get(accountName(CONTROLLERS)).json.description).toBe("Created by etcd-on-gce init");
    expect(await world.planned()).toEqual([]);

    await world.laptop.must("source Pulumi.dev.env\npulumi up --stack dev");
    expect(await world.laptop.must("gcloud storage ls 'gs://my-etcd-backups/**'")).toContain(
      "-controller-0-",
    );
  });

  test("creates the bucket that 0.5.0's manual did, and leaves a deployed stack's settings alone", async () => {
    await world.deploy();
    await world.laptop.must(byHand("by-hand"));
    const stackFile = world.laptop.read("Pulumi.dev.yaml");
    const output = await world.mustInit();

    expect(shapeOf(BUCKET)).toEqual(shapeOf("buckets/by-hand"));
    expect(world.google.get(BUCKET).json.retentionPolicy).toEqual({ retentionPeriod: "604800" });
    expect(output).not.toMatch(/^ {2}warning/m);
    expect(world.laptop.read("Pulumi.dev.yaml")).toBe(stackFile);
    expect(nextCommands(output).slice(-3)).toEqual([
      "pulumi config set --stack dev etcd-on-gce:backupBucket my-etcd-backups",
      "pulumi up --stack dev",
      "npx --no etcd-on-gce backup --stack dev",
    ]);
    expect(await world.planned()).toEqual([]);
  });

  test("finds nothing to change on a bucket from 0.5.0's manual, whose administrator is a group", async () => {
    await world.deploy();
    // The canned Google has no groups, so this role stands for being a member.
    world.google.grant(world.backupProject.name, memberOf(YOU), "roles/storage.admin");
    await world.laptop.must(byHand("my-etcd-backups", "group:oncall@example.com"));
    world.laptop.editStackFile({ backupBucket: "my-etcd-backups" });
    world.addObject("backup.db");
    world.google.changes.length = 0;

    expect(await world.mustInit()).not.toMatch(/^ {2}warning|config set/m);
    expect(world.google.changes).toEqual([]);
  });

  test("a rerun keeps the grants that were added since, with their conditions", async () => {
    await world.deploy();
    await world.mustInit();
    world.addAccount(NIGHTLY);
    world.addObject("backup.db");
    const { bindings } = world.google.get(BUCKET);
    const added = [
      {
        role: "roles/storage.objectViewer",
        members: ["user:o'brien@example.com", `projectViewer:${PROJECT}`],
      },
      { role: "roles/storage.legacyBucketOwner", members: [`projectOwner:${BACKUP_PROJECT}`] },
      { role: "roles/storage.legacyObjectReader", members: ["projectViewer:my-audit-project"] },
      {
        role: "roles/storage.legacyBucketReader",
        members: [memberOf(NIGHTLY)],
        condition: { title: "expired", expression: 'request.time < timestamp("2020-01-01T00:00:00Z")' },
      },
    ];
    bindings.push(...added);
    await world.mustInit();

    expect(world.google.get(BUCKET).bindings).toEqual([
      ...bindings,
      { role: "roles/storage.legacyBucketReader", members: [memberOf(NIGHTLY)] },
    ]);
  });

  test("does not overwrite a grant that is added while it waits for the answer", async () => {
    await world.deploy();
    await world.mustInit();
    world.addAccount(NIGHTLY);
    const commands = await world.planned();
    await world.laptop.must(
      "gcloud storage buckets add-iam-policy-binding gs://my-etcd-backups --member=user:late@example.com --role=roles/storage.objectViewer",
    );
    const { exitCode, all } = await world.laptop.type(commands.join("\n"));

    expect([exitCode, all]).toEqual([1, expect.stringContaining("pre-conditions")]);
    expect(world.grants()).toContain("roles/storage.objectViewer user:late@example.com");
  });

  test("completes an empty bucket that was created by hand, as an organisation policy can require", async () => {
    await world.deploy();
    world.backupProject.policies = {
      "storage.retentionPolicySeconds": { listPolicy: { allowedValues: ["86400"] } },
    };
    const refused = await world.init();
    expect([refused.exitCode, world.google.changes]).toEqual([1, []]);
    const [, flags] = /create the bucket yourself with `(.*)`/.exec(refused.all) ?? [];
    await world.laptop.must(
      `gcloud storage buckets create gs://my-etcd-backups --project=${BACKUP_PROJECT} --location=us-east1 ${flags}`,
    );
    await world.mustInit();

    expect(world.google.get(BUCKET).json).toMatchObject({
      iamConfiguration: { uniformBucketLevelAccess: { enabled: true }, publicAccessPrevention: "enforced" },
      retentionPolicy: { retentionPeriod: "86400" },
      lifecycle: { rule: [{ condition: { age: 30 } }] },
    });
    expect(world.grants()).toEqual([
      `roles/storage.admin ${memberOf(YOU)}`,
      `roles/storage.objectCreator ${memberOf(CONTROLLERS)}`,
    ]);
  });

  describe("after the bucket was deleted", () => {
    const RECOVERY = "docs/operate/backup.md#recover-deleted-backups";
    beforeEach(() => {
      world.google.add(BUCKET, world.backupProject);
      softDeleteBucket(world.google, "my-etcd-backups");
    });

    test("`backup list` links to the recovery", async () => {
      const { exitCode, all } = await world.laptop.type(
        "npx --no etcd-on-gce backup list --bucket my-etcd-backups",
      );
      expect([exitCode, all]).toEqual([1, expect.stringContaining(RECOVERY)]);
    });

    test("init does not take its name without --force, and says how long it can be recovered", async () => {
      const [{ hardDeleteTime = "" } = {}] = world.google.list(world.backupProject, "softDeletedBuckets");
      const { exitCode, all } = await world.init();
      expect([exitCode, world.google.changes]).toEqual([1, []]);
      expect(all).toMatch(new RegExp(`PROBLEM .* until ${hardDeleteTime.slice(0, 10)}.*\n.*${RECOVERY}`));

      await world.mustInit("--force");
      expect(world.google.get(BUCKET).json.retentionPolicy).toBeDefined();
    });

    test("init creates a bucket with another name", async () => {
      expect(await world.mustInit("--backup-bucket my-etcd-backups-2")).not.toMatch(/^ {2}warning/m);
    });

    test("init only warns if it may not list deleted buckets", async () => {
      await world.deploy();
      world.backupProject.bindings = [{ role: "roles/compute.admin", members: [memberOf(YOU)] }];
      const { all } = await world.init("--dry-run");
      expect(all).toMatch(new RegExp(`warning .*could not check .*storage.buckets.list.*\n.*${RECOVERY}`));
      expect(all).not.toMatch(/PROBLEM .*deleted/);
    });
  });

  test.each([
    ["a stranger's bucket that is closed", "a-strangers-project", false, /is not in the project/],
    ["a stranger's bucket that is open to you", "a-strangers-project", true, /is not in the project/],
    ["a bucket of yours that holds other data", BACKUP_PROJECT, true, /already holds objects/],
  ])("refuses %s, even with --force", async (_, owner, isOpen, reason) => {
    const { google } = world;
    google.add(BUCKET, owner === BACKUP_PROJECT ? world.backupProject : world.addProject(owner));
    if (isOpen) google.grant(BUCKET, memberOf(YOU), "roles/storage.admin");
    if (owner === BACKUP_PROJECT) world.addObject("invoice.pdf");
    google.changes.length = 0;
    const { exitCode, all } = await world.init();
    expect([exitCode, all, google.changes]).toEqual([1, expect.stringMatching(reason), []]);

    expect(all).not.toContain("--force");
    expect([(await world.init("--force")).exitCode, google.changes]).toEqual([1, []]);
    expect(world.setting).toBeUndefined();
  });
}
