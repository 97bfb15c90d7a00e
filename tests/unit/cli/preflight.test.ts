import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { useOwnAccount } from "../../../cli/selftest/isolation.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { PULUMI_CLOUD } from "../../cannedGoogle/quickPulumi.ts";
import { ADMIN, INIT, PROJECT, World, YOU } from "../../cannedGoogle/world.ts";
import { manualBlock } from "../../manual/blocks.ts";

// Runs `init` and the selftest's checks against the canned Google. logins.test.ts follows the docs as each kind of user.

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());
// `init` pauses while a change propagates.
jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

const world = new World("quick");
beforeEach(() => world.enableApis());

const RING = `projects/${PROJECT}/locations/us-west1/keyRings/ours`;
const FOR_UP = [
  "compute.admin",
  "iap.tunnelResourceAccessor",
  "iam.serviceAccountAdmin",
  "iam.serviceAccountUser",
].map((role) => `roles/${role}`);
const init = (flags = "") => world.laptop.type(`${INIT} ${flags}`);
const ready = (flags = "") => world.laptop.must(`${INIT} ${flags}`);
const asAdmin = (command: string) => world.laptop.must(`gcloud ${command} --project=${PROJECT}`, ADMIN);
const allow = (...allowedValues: string[]) => ({ listPolicy: { allowedValues } });

async function refused(flags = ""): Promise<string> {
  const before = [...world.google.changes];
  const { exitCode, all } = await init(flags);
  expect({ exitCode, all }).toEqual({ exitCode: 1, all: expect.stringContaining("Nothing was changed") });
  expect(world.google.changes).toEqual(before);
  return all;
}

async function createKey(flags = ""): Promise<string> {
  await asAdmin("kms keyrings create ours --location=us-west1");
  await asAdmin(`kms keys create state --keyring=ours --location=us-west1 ${flags}`);
  return `${RING}/cryptoKeys/state`;
}

describe("as an Owner", () => {
  beforeEach(() => world.logIn(["roles/owner"]));

  test("every problem is listed at once, with its fix", async () => {
    world.project.hasBilling = false;
    world.project.policies = { "iam.disableServiceAccountCreation": { booleanPolicy: { enforced: true } } };
    world.google.add(`buckets/${PROJECT}-pulumi`, world.addProject("a-strangers-project"));
    const report = await refused();
    expect(report).toContain(`gcloud billing projects link ${PROJECT}`);
    expect(report).toContain("set serviceAccountEmail");
    expect(report).toContain(`gs://${PROJECT}-pulumi is in another project`);
    expect(report.match(/PROBLEM/g)).toHaveLength(3);
  });

  test("a project that does not exist is refused, without the useless advice to add --force", async () => {
    const report = await refused("--project no-such-project");
    expect(report).toContain("no-such-project does not exist, or you have no access");
    expect(report).not.toContain("--force");
  });

  test("the region's real zones are chosen, and a quota that seems too small is only a warning", async () => {
    world.project.ssdLimitGb = 50;
    expect(await ready("--region europe-west1")).toMatch(
      /warning +Quotas: the cluster needs 90 SSD_TOTAL_GB in europe-west1, and 50 of 50 are free/,
    );
    expect(world.laptop.read("Pulumi.dev.yaml")).toContain("europe-west1-b,europe-west1-c,europe-west1-d");
  });

  test.each([
    ["gcp.restrictNonCmekServices", { listPolicy: { deniedValues: ["storage.googleapis.com"] } }],
    ["storage.softDeletePolicySeconds", allow("2592000")],
  ])("under %s, a bucket that is created as the fix says can be used", async (constraint, policy) => {
    world.project.policies = { [constraint]: policy };
    const [, flag] = new RegExp(`PROBLEM .*${constraint}.*\n.*\`(--\\S+)\``).exec(await refused()) ?? [];
    await asAdmin(
      `storage buckets create gs://ours --location=us-west1 --uniform-bucket-level-access ${flag}`,
    );
    await ready("--bucket ours");
    expect(world.laptop.read("Pulumi.dev.env")).toContain("PULUMI_BACKEND_URL=gs://ours\n");
  });

  test.each([{ retentionPolicy: { retentionPeriod: "86400" } }, { defaultEventBasedHold: true }])(
    "a state bucket with %j is refused, because Pulumi could not overwrite its state",
    async (protection) => {
      await asAdmin("storage buckets create gs://ours --location=us-west1 --uniform-bucket-level-access");
      Object.assign(world.google.get("buckets/ours").json, protection);
      const report = await refused("--bucket ours --force");
      expect(report).toMatch(
        /PROBLEM +State bucket: gs:..ours has .*, which can keep Pulumi from overwriting/,
      );
      await world.askAdmin(report);
      await ready("--bucket ours");
    },
  );

  describe("while an API for its look-ups is disabled", () => {
    beforeEach(() => world.project.apis.delete("compute"));

    test("init runs exactly the two lists that it has shown", async () => {
      const { stderr } = await init();
      const [, ...lists] = stderr.split("It will:\n");
      expect(lists).toHaveLength(2);
      for (const list of lists) {
        const [shown = "", ran = ""] = list.split("\n\n");
        expect(ran.split("Checking the rest")[0]?.trim().split("\n")).toEqual(
          shown.replace(/^ {2}- /gm, "").split("\n"),
        );
      }
      expect(lists[0]).toMatch(/^ {2}- Enable compute.googleapis.com\n\n/);
    });

    test("a dry run prints only the command that enables it, and says that the rest was not checked", async () => {
      const { exitCode, stdout, stderr } = await init("--dry-run");
      expect([exitCode, stdout.split("\n").slice(1)]).toEqual([
        0,
        [`gcloud services enable compute.googleapis.com --project=${PROJECT}`],
      ]);
      expect(stderr).toMatch(/not checked +Google Cloud: the rest of the setup/);
    });
  });

  test("where keys must be in an HSM, an existing key can be used, and later runs remember it", async () => {
    world.project.policies = { "cloudkms.allowedProtectionLevels": allow("HSM") };
    expect(await refused()).toMatch(/`--protection-level=hsm`.*--kms-key/);
    const key = await createKey("--protection-level=hsm");
    await ready(`--kms-key ${key}`);
    expect(world.laptop.stackFile.secretsprovider).toBe(`gcpkms://${key}`);
    expect(await ready()).not.toContain("It will");
  });

  test("after an interrupted run, only what is missing is created", async () => {
    await asAdmin("kms keyrings create pulumi --location=us-west1");
    await asAdmin(
      `storage buckets create gs://${PROJECT}-pulumi --location=us-west1 --uniform-bucket-level-access`,
    );
    expect((await init("--dry-run")).stdout.match(/gcloud \w+ \w+ [\w-]+/g)).toEqual([
      "gcloud storage buckets update",
      "gcloud kms keys create",
    ]);
  });

  test("if only gcloud reaches Google, init says why permissions are not checked, and still works", async () => {
    const fetch = jest
      .spyOn(globalThis, "fetch")
      .mockRejectedValue(new TypeError("fetch failed", { cause: new Error("no route") }));
    try {
      const report = await ready();
      expect(report).toMatch(/not checked +Permissions: on the project .*: could not reach \S+: no route/);
      expect(report).not.toMatch(/ok +Permissions/);
      expect(await ready()).not.toContain("It will");
    } finally {
      fetch.mockRestore();
    }
  });

  test("--force goes past a problem", async () => {
    world.project.hasBilling = false;
    expect(await ready("--force")).toMatch(/PROBLEM +Billing.*The stack dev is ready/s);
  });

  test("a key that --kms-key names is never created", async () => {
    await createKey();
    const report = await refused(`--kms-key ${RING}/cryptoKeys/misspelt`);
    expect(report).toContain("misspelt does not exist");
    expect(report).toContain(`gcloud kms keys list --keyring=ours --location=us-west1 --project=${PROJECT}`);
  });

  test("a stack whose env file no longer names its bucket is not created a second time", async () => {
    const { laptop, google } = world;
    await ready("--bucket acme-state");
    const changes = [...google.changes];
    for (const damaged of ["", laptop.read("Pulumi.dev.env").replace("export PROJECT", "PROJECT")]) {
      writeFileSync(join(laptop.fork, "Pulumi.dev.env"), damaged);
      expect(await init()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining("give --bucket") });
      expect([google.changes, laptop.read("Pulumi.dev.env")]).toEqual([changes, damaged]);
    }
    await ready("--bucket acme-state");
    expect(await laptop.must("source Pulumi.dev.env && pulumi stack ls")).toContain('"dev"');
    expect(laptop.pulumi.stacks).toHaveLength(1);
  });

  test("in the default bucket, a lost env file is written again, and a removed stack is created again", async () => {
    const { laptop } = world;
    await ready();
    rmSync(join(laptop.fork, "Pulumi.dev.env"));
    expect(await ready()).toContain("Write Pulumi.dev.env");
    laptop.pulumi.stacks.pop();
    world.google.resources.delete(`buckets/${PROJECT}-pulumi/objects/dev.json.gz`);
    expect(await ready()).toContain("Create the stack dev");
  });

  test("without an env file, a bucket that cannot be read is not said to lack the stack", async () => {
    await ready();
    rmSync(join(world.laptop.fork, "Pulumi.dev.env"));
    world.logIn(FOR_UP, "colleague@example.com");
    expect((await init()).stderr).toMatch(/could not be read: .*storage.objects.list.*give --bucket/s);
  });

  test("settings without the project's prefix are not overwritten", async () => {
    world.laptop.editStackFile({}, { config: { machineType: "n2-standard-4", sshReach: "iap" } });
    await ready();
    expect(world.laptop.read("Pulumi.dev.yaml")).not.toMatch(/e2-medium|pd-balanced/);
  });

  test("a bucket in another project is used only if --bucket names it, even if anyone may write to it", async () => {
    const { name } = world.google.add(`buckets/${PROJECT}-pulumi`, world.addProject("another-project"));
    world.google.grant(name, memberOf(YOU), "roles/storage.admin");
    expect(await init("--dry-run")).toMatchObject({ exitCode: 1, stdout: "" });
    expect(await refused()).not.toContain("--force");
    await refused("--force");
    expect(await ready(`--bucket ${PROJECT}-pulumi`)).toMatch(
      /warning +State bucket: .* is in another project/,
    );
    expect(world.google.get(name).json).toEqual({});
  });

  test("a dry run's script stops if a stranger has taken the bucket's name since", async () => {
    const { stdout: script } = await init("--dry-run");
    const bucket = world.google.add(`buckets/${PROJECT}-pulumi`, world.addProject("another-project"));
    world.google.grant(bucket.name, memberOf(YOU), "roles/storage.admin");
    const { exitCode } = await world.laptop.type(script);
    expect([exitCode, bucket.json, world.laptop.pulumi.stacks]).toEqual([1, {}, []]);
  });

  test("a new, protected stack whose file nothing reads is refused, and --force goes on", async () => {
    world.laptop.editStackFile({ deletionProtection: true });
    writeFileSync(join(world.laptop.fork, "index.ts"), "// stackSettings()\n");
    expect(await refused()).toMatch(/PROBLEM +Settings: init found no call of stackSettings/);
    expect(await ready("--force")).toContain("Give EtcdCluster these arguments");
  });

  test("a key that is not a setting is accepted only if the program has keys of its own", async () => {
    world.laptop.editStackFile({ domain: "example.com" });
    expect((await init()).stderr).toContain("there is no such setting");
    writeFileSync(join(world.laptop.fork, "index.ts"), "stackSettings({ ownKeys: ['domain'] })");
    await ready();
  });

  test("with osLoginServiceAccount, the account and the permission to impersonate it are checked", async () => {
    const account = `login@${PROJECT}.iam.gserviceaccount.com`;
    world.laptop.editStackFile({ osLoginServiceAccount: account });
    expect(await refused()).toContain(`${account} does not exist`);
    await asAdmin("iam service-accounts create login");
    world.google.unpropagated.clear();
    const report = await ready();
    expect(report).toContain("Enable oslogin.googleapis.com, iamcredentials.googleapis.com");
    expect(await world.askAdmin(report)).toEqual([
      expect.stringContaining("--role=roles/iam.serviceAccountTokenCreator"),
      expect.stringContaining("--role=roles/compute.osAdminLogin"),
    ]);
    expect(await ready()).not.toContain("warning");
  });

  test("the documented commands switch a running cluster to OS Login", async () => {
    await ready();
    await world.laptop.must("source Pulumi.dev.env && pulumi up --stack dev");
    const block = manualBlock("set-up-os-login");
    await world.laptop.must(block.replaceAll(/\bprod\b/g, "dev").replace("--os-login", "--os-login --yes"));
    const report = await ready("--os-login");
    expect(report).toMatch(/ok +Permissions: .* on etcd-ssh@/);
    expect(report).not.toMatch(/warning|It will/);
  });

  test("the commands that the selftest prints create an account for OS Login that passes the checks", async () => {
    const [, ...commands] = useOwnAccount(PROJECT, memberOf(YOU)).split("\n");
    expect(commands[2]).toBe("sleep 60 &&");
    await world.laptop.must(commands.join("\n"));
    world.laptop.editStackFile({ osLoginServiceAccount: `etcd-selftest@${PROJECT}.iam.gserviceaccount.com` });
    expect(await ready("--dry-run")).not.toMatch(/warning|services enable/);
  });

  test("the JSON report has the released fields", async () => {
    const { stdout } = await init("--dry-run --format json");
    expect(JSON.parse(stdout)).toEqual({
      findings: expect.arrayContaining([expect.objectContaining({ check: "Project", status: "ok" })]),
      commands: expect.arrayContaining([
        { title: "Create the stack dev", command: expect.stringContaining("pulumi stack init dev") },
      ]),
    });
  });

  test("the user's default credentials are left as they are", async () => {
    const { stdout } = await world.laptop.type(`CLOUDSDK_CONFIG=~/.config/gcloud ${INIT} --dry-run`);
    expect(stdout).toContain("gcloud storage buckets create");
    expect(stdout).not.toContain("application-default");
  });

  test("credentials in CLOUDSDK_CONFIG are not approved, because Pulumi does not look there", async () => {
    const { laptop } = world;
    const inOwnFolder = `export CLOUDSDK_CONFIG=${join(laptop.home, "work")}`;
    laptop.logIn(YOU, join(laptop.home, "work"));
    expect(await laptop.must(`${inOwnFolder}\n${INIT} --dry-run`)).toMatch(/warning +Pulumi's login/);

    rmSync(join(laptop.home, ".config"), { recursive: true });
    const { all } = await laptop.type(`${inOwnFolder}\n${INIT}`);
    expect(all).toMatch(/PROBLEM +Pulumi's login/);
    const fix = /export GOOGLE_APPLICATION_CREDENTIALS=.*/.exec(all)?.[0];
    expect(await laptop.must(`${inOwnFolder}\n${fix}\n${INIT}`)).toMatch(/ok +Pulumi's login/);
  });

  test.each([
    ["a passphrase", "file:///state", { encryptionsalt: "v1:salt" }],
    ["Pulumi Cloud", PULUMI_CLOUD, {}],
  ])("a stack that `pulumi new` made with %s keeps its backend and its key", async (_, backend, fields) => {
    const { laptop, google } = world;
    laptop.pulumi.login = backend;
    laptop.pulumi.stacks.push({ backend, name: "dev", resourceCount: 0 });
    laptop.editStackFile({}, fields);
    await ready();
    expect(google.changes).toEqual([]);
    expect(laptop.stackFile).toMatchObject({ ...fields, config: { "gcp:project": PROJECT } });
    expect(laptop.stackFile.secretsprovider).toBeUndefined();
    expect(await ready()).not.toContain("It will");
    await laptop.must("PULUMI_BACKEND_URL=gs://another-stack; source Pulumi.dev.env; pulumi up --stack dev");
  });

  test("a stack file with a passphrase is refused if the current backend does not have the stack", async () => {
    world.laptop.editStackFile({}, { encryptionsalt: "v1:salt" });
    const { exitCode, stderr } = await init();
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringMatching(/encrypted with a passphrase.*pulumi login/s),
    ]);
    expect(world.google.changes).toEqual([]);
  });

  describe("the selftest", () => {
    const checks = async () =>
      (await world.laptop.type(`npx --no etcd-on-gce selftest --project ${PROJECT}`)).stderr;

    test("gets as far as asking for confirmation", async () => {
      expect(await checks()).toContain("no terminal to ask for confirmation");
    });

    test("does not start if a policy forbids its bucket", async () => {
      world.project.policies = { "storage.softDeletePolicySeconds": allow("604800") };
      expect(await checks()).toMatch(/PROBLEM .*storage.softDeletePolicySeconds.*Nothing was created/s);
    });
  });
});

test("a permission that only `pulumi up` needs is a warning, because a grant with a condition does not show", async () => {
  world.logIn(["roles/editor", "roles/cloudkms.admin"]);
  expect(await ready()).toMatch(/warning +Permissions: you lack iap.tunnelInstances.accessViaIAP/);
});

test("a colleague with roles only on the existing bucket and key gets through, and changes nothing", async () => {
  world.laptop.logIn(ADMIN);
  await ready();
  world.logIn(FOR_UP);
  const key = world.laptop.stackFile.secretsprovider.replace("gcpkms://", "");
  await world.askAdmin(await refused());
  expect(
    world.google.allows(memberOf(YOU), "cloudkms.cryptoKeyVersions.useToDecrypt", world.google.get(key)),
  ).toBe(true);
  expect(world.google.allows(memberOf(YOU), "storage.buckets.list", world.project)).toBe(false);

  const report = await ready();
  expect(report).not.toContain("It will");
  expect(report).toMatch(/not checked +Organisation policies: .*orgpolicy.policy.get/);
  expect(report).not.toMatch(/ok +Organisation policies/);
});
