import { tmpdir } from "node:os";
import { setUpBackups } from "../../cannedGoogle/backups.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, PROJECT, World, YOU } from "../../cannedGoogle/world.ts";
import { typeBlocks } from "../../e2e/harness/typePage.ts";
import { manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";

describe("the commands of backup.md, typed by an Owner", () => {
  const world = new World("quick");
  const BUCKET = "buckets/my-etcd-backups";

  beforeEach(async () => {
    world.logIn(["roles/owner"]);
    world.enableApis();
    world.google.grant(world.addProject("my-backup-project").name, memberOf(YOU), "roles/owner");
    await world.laptop.must(`${INIT}\nsource Pulumi.dev.env\npulumi up --stack dev`);
  });

  test("let the controllers only add objects, and nobody but that Owner read them", async () => {
    expect(await setUpBackups(world.laptop, "dev")).toContain("you can read it");
    expect(world.google.get(BUCKET).bindings).toEqual([
      {
        role: "roles/storage.objectCreator",
        members: [`serviceAccount:etcd-controller@${PROJECT}.iam.gserviceaccount.com`],
      },
      { role: "roles/storage.admin", members: [memberOf(YOU)] },
    ]);
  });

  test("let the nightly account list the backups, but not read them, when they are repeated", async () => {
    const nightly = `etcd-verify@${PROJECT}.iam.gserviceaccount.com`;
    await setUpBackups(world.laptop, "dev");
    world.google.add(accountName(nightly), world.project, { email: nightly });
    const init = manualBlock("set-up-backups");
    await world.laptop.must(`${init.trim().replaceAll(/\bprod\b/g, "dev")} --yes`);
    await world.laptop.must("gcloud storage ls 'gs://my-etcd-backups/**'", nightly);
    const { all } = await world.laptop.type(
      "gcloud storage cat 'gs://my-etcd-backups/*.db' --range=0-0",
      nightly,
    );
    expect(all).toContain("storage.objects.get");
  });

  test("still work after a move-in, whose bucket only that Owner can read", async () => {
    const create = manualBlock("create-restore-bucket");
    const [, bucket] = /^BUCKET=(.*)/m.exec(create) ?? [];
    await world.laptop.must(create.replaceAll(/\bprod\b/g, "dev"));
    expect(world.google.get(`buckets/${bucket}`).bindings).toEqual([
      { role: "roles/storage.admin", members: [memberOf(YOU)] },
    ]);
    expect(await setUpBackups(world.laptop, "dev")).toContain("you can read it");
  });

  test("end with a check that fails if the Owner has locked themselves out", async () => {
    const init = manualBlock("set-up-backups");
    const check = manualBlock("read-first-backup");
    const flags = "--yes --backup-admin group:others@example.com";
    await world.laptop.must(`${init.trim().replaceAll(/\bprod\b/g, "dev")} ${flags}`);
    const { exitCode, all } = await world.laptop.type(check);
    expect([exitCode, all]).toEqual([
      1,
      expect.stringContaining("does not have storage.objects.list access"),
    ]);
  });
});

needs("Linux").test("disasters.md enables the key version that it restores", async () => {
  const block = manualBlock("recover-key");
  const { stdout } = await typeBlocks(tmpdir(), ['gcloud() { echo "$@"; }\n', block]);
  expect(stdout).toMatch(/^kms keys versions restore (.*)\nkms keys versions enable \1$/);
});
