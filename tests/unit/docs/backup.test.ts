import { tmpdir } from "node:os";
import { memberOf } from "../../cannedGoogle/cloud";
import { INIT, PROJECT, World, YOU } from "../../cannedGoogle/world";
import { blocksBelow } from "../../e2e/harness/page";
import { typeBlocks } from "../../e2e/harness/typePage";
import { needs } from "../../needs";

describe("the commands of backup.md, typed by an Owner", () => {
  const world = new World("quick");
  const setUp = blocksBelow("backup.md", "Set it up")
    .join("")
    .replaceAll(/\bprod\b/g, "dev");
  const BUCKET = "buckets/my-etcd-backups";

  beforeEach(async () => {
    world.logIn(["roles/owner"]);
    world.enableApis();
    world.google.grant(world.addProject("my-backup-project").name, memberOf(YOU), "roles/owner");
    await world.laptop.must(`${INIT}\nsource Pulumi.dev.env\npulumi up --stack dev`);
  });

  test("let the controllers only add objects, and nobody but that Owner read them", async () => {
    expect(await world.laptop.must(setUp)).toContain("you can read it");
    expect(world.google.get(BUCKET).bindings).toEqual([
      {
        role: "roles/storage.objectCreator",
        members: [`serviceAccount:etcd-controller@${PROJECT}.iam.gserviceaccount.com`],
      },
      { role: "roles/storage.admin", members: [memberOf(YOU)] },
    ]);
  });

  test("let the nightly account list the backups, but not read them", async () => {
    const nightly = `etcd-verify@${PROJECT}.iam.gserviceaccount.com`;
    const [grant = ""] = blocksBelow("backup.md", "Let the nightly check list the bucket");
    await world.laptop.must(`gcloud iam service-accounts create etcd-verify --project=${PROJECT}`);
    // The account was created when the workflows were set up, so IAM knows it by now.
    world.google.unpropagated.clear();
    await world.laptop.must(`${setUp}\n${grant}`);
    await world.laptop.must("gcloud storage ls 'gs://my-etcd-backups/**'", nightly);
    const { all } = await world.laptop.type(
      "gcloud storage cat 'gs://my-etcd-backups/**' --range=0-0",
      nightly,
    );
    expect(all).toContain("storage.objects.get");
  });

  test("still work after a move-in, whose bucket only that Owner can read", async () => {
    const [create = ""] = blocksBelow("restore.md", "Without a backup bucket");
    const [, bucket] = /^BUCKET=(.*)/m.exec(blocksBelow("move-in.md", "Restore it").join("")) ?? [];
    await world.laptop.must(create.replaceAll(/\bprod\b/g, "dev"));
    expect(world.google.get(`buckets/${bucket}`).bindings).toEqual([
      { role: "roles/storage.admin", members: [memberOf(YOU)] },
    ]);
    expect(await world.laptop.must(setUp)).toContain("you can read it");
  });

  test("fail if the Owner has locked themselves out", async () => {
    const { exitCode, all } = await world.laptop.type(
      setUp.replace(/^ADMIN=.*/m, "ADMIN=group:others@example.com"),
    );
    expect([exitCode, all]).toEqual([
      1,
      expect.stringContaining("does not have storage.objects.list access"),
    ]);
  });

  test("stop if the bucket's name is taken", async () => {
    world.google.add(BUCKET, world.addProject("a-strangers-project"));
    world.google.grant(BUCKET, memberOf(YOU), "roles/storage.admin");
    expect((await world.laptop.type(setUp)).exitCode).toBe(1);
    expect(world.google.changes.join()).not.toContain("my-etcd-backups");
    expect(world.laptop.read("Pulumi.dev.yaml")).not.toContain("backupBucket");
  });

  test("stop if the bucket would be in the cluster's region", async () => {
    const { exitCode, stdout } = await world.laptop.type(setUp.replace("=us-east1", "=us-west1"));
    expect([exitCode, stdout]).toEqual([1, "Set BACKUP_REGION to a region other than us-west1."]);
    expect(world.google.resources.has(BUCKET)).toBe(false);
  });
});

needs("Linux").test("disasters.md enables the key version that it restores", async () => {
  const [block = ""] = blocksBelow("disasters.md", "The state, or its key, is lost");
  const { stdout } = await typeBlocks(tmpdir(), ['gcloud() { echo "$@"; }\n', block]);
  expect(stdout).toMatch(/^kms keys versions restore (.*)\nkms keys versions enable \1$/);
});
