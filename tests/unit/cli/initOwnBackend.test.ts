import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { PULUMI_CLOUD } from "../../cannedGoogle/quickPulumi.ts";
import { INIT, PROJECT, World } from "../../cannedGoogle/world.ts";

// A cluster that someone has created with Pulumi alone, in a backend of their own.

const world = new World("quick");
const hasEnvFile = () => existsSync(join(world.laptop.fork, "Pulumi.dev.env"));

beforeEach(() => {
  world.logIn(["roles/owner"]);
  world.enableApis();
});

describe.each([
  ["in Pulumi Cloud", PULUMI_CLOUD, {}],
  ["with a passphrase", "file://~", { encryptionsalt: "v1:salt" }],
])("a running stack %s", (_, backend, fields) => {
  let file: string;
  beforeEach(async () => {
    const { laptop, google } = world;
    laptop.pulumi.login = backend;
    laptop.pulumi.stacks.push({ backend, name: "dev", resourceCount: 0 });
    laptop.editStackFile({}, fields);
    await laptop.must(`pulumi config set --stack dev gcp:project ${PROJECT}\npulumi up --stack dev`);
    file = laptop.read("Pulumi.dev.yaml");
    google.changes.length = 0;
  });

  function expectUntouched(): void {
    const { laptop, google } = world;
    expect([laptop.pulumi.stacks.length, laptop.read("Pulumi.dev.yaml"), google.changes]).toEqual([
      1,
      file,
      [],
    ]);
  }

  test.each(["", "export PULUMI_BACKEND_URL=gs://another-stack"])(
    "is taken over as it is, in a shell with %j",
    async (shell) => {
      const output = await world.laptop.must(`${shell}\n${INIT}`);
      expect([output.includes("the stack dev stays in"), hasEnvFile()]).toEqual([true, true]);
      expect(nextCommands(output).join()).not.toContain("pulumi up");
      expectUntouched();
      await world.laptop.must(`${shell}\nsource Pulumi.dev.env\npulumi up --stack dev`);
    },
  );

  test("is not created again for --bucket", async () => {
    const { exitCode, all } = await world.laptop.type(`${INIT} --bucket team-state`);
    expect([exitCode, all]).toEqual([2, expect.stringContaining("Leave out --bucket")]);
    expectUntouched();
  });

  test("can get backups without being asked who is on call", async () => {
    const flags = `--backup-bucket my-backups --backup-project ${PROJECT} --backup-region us-east1`;
    expect(nextCommands(await world.laptop.must(`${INIT} ${flags}`)).join()).toContain(
      "backupBucket my-backups",
    );
  });

  test("does not take the place of a stack whose env file names another backend", async () => {
    const { laptop } = world;
    const text = `export PROJECT=${PROJECT}\nexport PULUMI_BACKEND_URL=file:///team\n`;
    writeFileSync(join(laptop.fork, "Pulumi.dev.env"), text);
    expect([(await laptop.type(INIT)).exitCode, laptop.read("Pulumi.dev.env")]).toEqual([2, text]);
  });

  describe.each([false, true])("that init has taken over: %s", (isTakenOver) => {
    test.each([
      ["logged out", undefined, "PULUMI_ACCESS_TOKEN must be set"],
      ["logged in elsewhere", "file:///elsewhere", "could not find it."],
    ])("is not created again by someone who is %s", async (_, login, cause) => {
      const { laptop } = world;
      if (isTakenOver) await laptop.must(INIT);
      laptop.pulumi.login = login;
      const { exitCode, all } = await laptop.type(`${INIT} --force`);
      expect([exitCode, all, hasEnvFile()]).toEqual([2, expect.stringContaining(cause), isTakenOver]);
      expect(all).toMatch(/pulumi login.*no such stack, (give --bucket|delete secretsprovider)/);
      expectUntouched();
    });
  });
});

test("a new stack whose file names its project is created with --bucket", async () => {
  const { laptop } = world;
  laptop.editStackFile({}, { config: { ...laptop.stackFile.config, "gcp:project": PROJECT } });
  expect((await laptop.type(INIT)).all).toMatch(/sets gcp:project.*give --bucket/s);
  expect(await laptop.must(`${INIT} --bucket team-state`)).toContain("The stack dev is ready.");
  expect(await laptop.must(INIT)).not.toContain("It will");
});
