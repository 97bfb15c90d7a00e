import { BackupWorld, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { accountName, type Json, memberOf, Refusal } from "../../cannedGoogle/cloud.ts";
import { QuickPulumi } from "../../cannedGoogle/quickPulumi.ts";
import { ADMIN, INIT, PROJECT, YOU } from "../../cannedGoogle/world.ts";

// The backups that `init` gives a new protected stack without any flag. init/defaultBackups.test.ts has more decisions.

const world = new BackupWorld("quick");
const NAME = `${PROJECT}-dev-etcd-backups`;
const BUCKET = `buckets/${NAME}`;
const UP = "source Pulumi.dev.env\npulumi up --stack dev";
const YOU_ADMINISTER = `roles/storage.admin ${memberOf(YOU)}`;
const writes = (email: string) => `roles/storage.objectCreator ${memberOf(email)}`;
const exists = (name: string) => world.google.resources.has(name);

beforeEach(() => world.laptop.editStackFile({ deletionProtection: undefined, alerts: false }));

async function planned(flags = ""): Promise<string[]> {
  const { stdout } = await world.laptop.type(`${INIT} --dry-run --format json ${flags}`);
  return JSON.parse(stdout).commands.map(({ command }: Json) => command);
}

test("the supplied prod stack makes a backup in its first up, to a closed bucket in its project and multi-region", async () => {
  const init = `${INIT} --stack prod --region europe-west1`;
  expect(await world.laptop.must(init)).not.toMatch(/^ {2}warning/m);
  expect(await planned("--stack prod")).toEqual([]);
  await world.laptop.must("source Pulumi.prod.env\npulumi up --stack prod");

  const name = `${PROJECT}-prod-etcd-backups`;
  expect(await world.laptop.must(`gcloud storage ls 'gs://${name}/**'`)).toContain("-controller-0-");
  const { json, parent } = world.google.get(`buckets/${name}`);
  expect([parent, json.location]).toEqual([world.project, "EU"]);
  expect(json.retentionPolicy).toEqual({ retentionPeriod: "604800" });
  expect(world.grants(`buckets/${name}`)).toEqual([YOU_ADMINISTER, writes(CONTROLLERS)]);
});

describe("in an organisation", () => {
  beforeEach(() => {
    world.project.json.parent = { type: "organization", id: "1" };
  });

  test.each([
    [undefined, "US"],
    [["in:us-west1-locations"], "US-WEST1"],
  ])("that allows the locations %j, the bucket is in %s", async (allowedValues, location) => {
    if (allowedValues)
      world.project.policies = { "gcp.resourceLocations": { listPolicy: { allowedValues } } };
    await world.laptop.must(INIT);
    expect(world.google.get(BUCKET).json.location).toBe(location);
    expect(await planned()).toEqual([]);
  });

  test("that Google enforces without showing it, the advice is the cluster's region, which works", async () => {
    const { google, laptop } = world;
    const call = google.call.bind(google);
    jest.spyOn(google, "call").mockImplementation((account, request, body) => {
      if (body?.location?.toLowerCase() === "us") throw new Refusal(412, "'us' violates a custom constraint");
      return call(account, request, body);
    });
    const { exitCode, all } = await laptop.type(INIT);
    const [flag] = /--backup-region us-west1/.exec(all.slice(all.indexOf("violates"))) ?? [];
    expect([exitCode, all.includes("violates"), flag]).toEqual([2, true, "--backup-region us-west1"]);
    await laptop.must(`${INIT} ${flag}`);
    expect(google.get(BUCKET).json.location).toBe("US-WEST1");
  });

  test("that allows only a region, Google refuses the multi-region around it", async () => {
    const listPolicy = { allowedValues: ["in:us-west1-locations"] };
    world.project.policies = { "gcp.resourceLocations": { listPolicy } };
    const { all } = await world.laptop.type(
      `gcloud storage buckets create gs://b-1 --location=us --project=${PROJECT}`,
    );
    expect(all).toContain("violates constraint 'constraints/gcp.resourceLocations'");
  });
});

test("a backupBucket line without a value gets neither a bucket nor an account, and no warning", async () => {
  world.laptop.editStackFile({ backupBucket: null });
  const { setting } = world;
  expect(await world.laptop.must(INIT)).not.toMatch(/^ {2}warning|etcd-backups/m);
  expect([world.setting, world.account, exists(BUCKET)]).toEqual([setting, undefined, false]);
  expect(exists(accountName(CONTROLLERS))).toBe(false);
});

test("a stack with resources gets neither while its state cannot be read", async () => {
  world.laptop.editStackFile({ backupBucket: "" });
  await world.deploy();
  world.google.resources.delete(accountName(CONTROLLERS));
  world.laptop.editStackFile({ backupBucket: undefined });
  world.google.get(`buckets/${PROJECT}-pulumi`).bindings = [];
  const { all } = await world.laptop.type(`${INIT} --dry-run`);
  expect(all).toContain("stack init");
  expect(all).not.toMatch(/etcd-backups|service-accounts create/);
});

describe("stops, names the ways out, and changes nothing", () => {
  const WAYS_OUT = /--backup-bucket, --backup-project and --backup-region.*\n.*etcd-on-gce:backupBucket: ""/;

  async function expectProblem(reason: string): Promise<void> {
    world.google.changes.length = 0;
    const { exitCode, all } = await world.laptop.type(INIT);
    const problem = all.match(/^ {2}PROBLEM .*(\n {15}.*)*/gm)?.find((text) => text.includes(reason));
    expect([exitCode, world.google.changes, problem ?? all]).toEqual([
      1,
      [],
      expect.stringMatching(WAYS_OUT),
    ]);
    expect(world.setting).toBeUndefined();
  }

  /** Also with --force, and until the user decides to go without backups. */
  async function expectNeverReady(reason: string): Promise<void> {
    await expectProblem(reason);
    const { exitCode, all } = await world.laptop.type(`${INIT} --force`);
    expect([exitCode > 0, all.includes("is ready"), world.setting]).toEqual([true, false, undefined]);
    world.laptop.editStackFile({ backupBucket: "" });
    await world.laptop.must(INIT);
  }

  test("if a stranger has the name, even in a bucket that is open to you", async () => {
    world.google.add(BUCKET, world.addProject("a-strangers-project"));
    world.google.grant(BUCKET, memberOf(YOU), "roles/storage.admin");
    const bucket = () => JSON.stringify([world.google.get(BUCKET).json, world.grants(BUCKET)]);
    const before = bucket();
    await expectNeverReady("is not in the project");
    expect([bucket(), world.account, exists(accountName(CONTROLLERS))]).toEqual([before, undefined, false]);
  });

  describe("if an organisation policy forbids the bucket", () => {
    beforeEach(() => {
      world.project.policies = { "storage.retentionPolicySeconds": { listPolicy: { allowedValues: ["0"] } } };
    });

    test("and the check finds it", async () => {
      world.project.json.parent = { type: "organization", id: "1" };
      await expectNeverReady("storage.retentionPolicySeconds forbids");
    });

    test("and only Google's refusal shows it, and a rerun tries again", async () => {
      world.project.json.parent = undefined;
      const { exitCode, all } = await world.laptop.type(INIT);
      expect([exitCode, all, world.setting]).toEqual([2, expect.stringMatching(WAYS_OUT), undefined]);
      world.project.policies = {};
      await world.laptop.must(`${INIT}\n${UP}`);
      expect(world.grants(BUCKET)).toContain(writes(CONTROLLERS));
    });
  });

  test.each([
    ["list accounts", [], "iam.serviceAccounts.list"],
    ["create an account", ["roles/viewer"], "you lack iam.serviceAccounts.create"],
  ])("if you have no role for accounts, and may not %s", async (_, roles, reason) => {
    world.project.bindings = [{ role: "roles/owner", members: [memberOf(ADMIN)] }];
    world.logIn([
      ...roles,
      "roles/serviceusage.serviceUsageAdmin",
      "roles/storage.admin",
      "roles/cloudkms.admin",
    ]);
    await expectNeverReady(reason);
    expect(exists(BUCKET)).toBe(false);
  });
});

test("a stack that was removed, in a bucket that could not be read, is not called ready without its backups", async () => {
  world.laptop.editStackFile({ backupBucket: "" });
  await world.laptop.must(INIT);
  world.laptop.editStackFile({ backupBucket: undefined });
  world.laptop.pulumi.stacks.pop();
  world.google.resources.delete(`buckets/${PROJECT}-pulumi/objects/dev.json.gz`);
  jest.spyOn(world.laptop.pulumi, "run").mockImplementation(function (this: QuickPulumi, invocation) {
    if (invocation.args.includes("ls")) throw new Error("error: could not list bucket");
    return QuickPulumi.prototype.run.call(this, invocation);
  });
  const { exitCode, all } = await world.laptop.type(`${INIT} --force`);
  expect([exitCode, all]).toEqual([2, expect.stringContaining("run init again")]);

  jest.restoreAllMocks();
  await world.laptop.must(INIT);
  expect(world.setting).toBe(NAME);
});

test("after a late change of namePrefix, the advice leads to an account that may add backups", async () => {
  await world.laptop.must(INIT);
  world.laptop.editStackFile({ namePrefix: "blue" });
  expect((await world.laptop.type(INIT)).all).toMatch(/PROBLEM.*\n.*remove serviceAccountEmail/);

  world.laptop.editStackFile({ serviceAccountEmail: undefined });
  await world.followAdvice((await world.laptop.type(INIT)).all);
  await world.laptop.must(INIT);
  expect(world.grants(BUCKET)).toEqual([YOU_ADMINISTER, writes(`blue-${CONTROLLERS}`)]);
});
