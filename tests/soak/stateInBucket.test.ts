import { parse, stringify } from "yaml";
import { Backups } from "../e2e/harness/backups.ts";
import { controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { manualBlock } from "../manual/blocks.ts";
import { testChangesByHand } from "./cases/changesByHand.ts";
import { testWeeklyRun } from "./cases/weeklyRun.ts";
import { keyOf, type Login, PROJECTS, Repository } from "./harness/repository.ts";

// The manual's setup: a state bucket, a KMS key and an env file for each of dev and prod. Only prod has a cluster.

const [KEY, NEW_KEY] = [keyOf(PROJECTS.prod), keyOf(PROJECTS.prod, "etcd-2")];
const FILE = "Pulumi.prod.yaml";
const TOOL = "npx --no etcd-on-gce";
const UP = "pulumi up --yes --skip-preview --stack prod";
const ANNOUNCEMENT = "Stack prod, Google Cloud project etcd-lab\n";
const MISMATCH = `${FILE} does not have the key that encrypts the stack's state`;
const NO_STACK = /^error: no stack is selected\. Add --stack\. .* these stacks: dev, prod\.$/;
const EMPTY_PASSPHRASE = "export PULUMI_CONFIG_PASSPHRASE=";
const NO_PASSPHRASE = "unable to read PULUMI_CONFIG_PASSPHRASE_FILE: open /dev/null/no-passphrase";

const lab = new Lab();
const backups = new Backups(lab);
const fork = new Repository(lab, "fork");

const inProd = (exitCode: number | "fails", commands: string, login?: Login) =>
  fork.type(exitCode, `source Pulumi.prod.env\n${commands}`, login);
const stateKey = async () =>
  JSON.parse(await inProd(0, "pulumi stack export --stack prod")).deployment.secrets_providers;
const compareKeys = (exitCode: number) => inProd(exitCode, `${TOOL} guard --key-only --stack prod`, "reader");
const editFile = (fields: object) => fork.write(FILE, stringify({ ...parse(fork.read(FILE)), ...fields }));
const etcdctl = (words: string) => lab.onHost("controller-0", "sh", "-c", `${etcdctlFor()} ${words}`);
const keepFileKeyCommand = (message: string) => /re-encrypt the state: `(.*?)`/.exec(message)?.[1] ?? "false";

/** The stack's file as Git would have it. */
let committed = "";

beforeAll(async () => {
  await backups.boot();
  fork.copySources();
  await fork.start([NEW_KEY]);
  await fork.prepareStacks(backups);
  committed = fork.read(FILE);
  await inProd(0, UP);
});
afterEach(() => fork.write(FILE, committed));
afterAll(() => fork.stop().finally(() => lab.down()));

test("the state is compressed, and only a login that may use the KMS key can read its secrets", async () => {
  const object = "http://127.0.0.1:8703/storage/v1/b/etcd-lab-pulumi/o?prefix=.pulumi/stacks/";
  expect(await fork.type(0, `curl -fsS '${object}'`)).toContain("etcd-on-gce/prod.json.gz");
  expect(await stateKey()).toMatchObject({ state: { url: `gcpkms://${KEY}` } });
  const exportState = "pulumi stack export --stack prod";
  expect(await inProd(0, exportState, "bucket-viewer")).not.toContain("PRIVATE KEY-----");
  expect(await inProd("fails", `${exportState} --show-secrets`, "bucket-viewer")).toContain("useToDecrypt");
});

test("the workflows' read-only login can preview and verify, but not deploy", async () => {
  expect(await fork.type(0, fork.workflow("preview.yml", "prod"), "reader")).toContain("Safe");
  const verified = await fork.type(0, fork.workflow("nightly.yml", "prod"), "reader");
  expect(verified).toContain("is as declared.");
  expect(await inProd("fails", UP, "reader")).toContain("storage.objects.create");
  expect(verified).toContain(ANNOUNCEMENT);
});

describe("the weekly run", () => testWeeklyRun(lab, fork));

test("a refresh that only updates the stack's reference to itself is not drift", async () => {
  expect(await inProd(0, "pulumi refresh --yes --skip-preview --stack prod")).toContain("1 updated");
  expect(await inProd(0, `${TOOL} verify --stack prod`)).not.toContain("a refresh");
});

describe("changes by hand", () => testChangesByHand(fork));

test("a restore brings the data back, and leaves the state under its key", async () => {
  lab.allowsOverlappingStops("a restore stops all members");
  const before = await stateKey();
  await etcdctl("put key saved");
  const address = await backups.save("controller-0");
  await etcdctl("put key lost");
  const output = await inProd(0, `${TOOL} restore --stack prod --yes ${address}`);
  committed = fork.read(FILE);
  expect(await etcdctl("get key --print-value-only")).toBe("saved");
  expect(await stateKey()).toEqual(before);
  expect(output).toContain(ANNOUNCEMENT);
  await backups.retryFailed(controllers(3));
});

test("a refresh that also records a real change is still drift", async () => {
  await lab.api("PATCH", "global/firewalls/kubernetes-the-hard-way-api", { sourceRanges: ["0.0.0.0/0"] });
  await inProd(0, "pulumi refresh --yes --skip-preview --stack prod");
  const report = await inProd(1, `${TOOL} verify --stack prod`).finally(() => inProd(0, UP));
  expect(report).toMatch(/a refresh at \S+ recorded changes/);
});

test.each([
  ["no env file", ""],
  ["dev's env file", "source Pulumi.dev.env"],
])("with %s, --stack prod still reads prod's bucket", async (_, before) => {
  expect(await fork.type(0, `${before}\n${TOOL} status --stack prod`)).toContain(ANNOUNCEMENT);
});

test.each([
  ["no env file and no stack", "", "", NO_STACK],
  ["no selected stack", "source Pulumi.prod.env; pulumi stack unselect &>/dev/null", "", NO_STACK],
  ["a misspelled stack", "source Pulumi.prod.env", "--stack prdo", "--stack: got prdo"],
  ["the wrong directory", "source Pulumi.prod.env", "--stack prod --cwd ..", "project's directory"],
])("with %s, the error's first line has the fix", async (_, before, flags, fix) => {
  const [firstLine] = (await fork.type(2, `${before}\n${TOOL} status ${flags}`)).split("\n");
  expect(firstLine).toMatch(fix);
});

test("an expired login is named as the cause", async () => {
  expect(await inProd(2, `${TOOL} status --stack prod`, "expired")).toMatch(/^error: .*gcloud auth login/);
});

test("a stack file without a key is refused before Pulumi writes one into it", async () => {
  editFile({ secretsprovider: undefined, encryptedkey: undefined });
  const keyless = fork.read(FILE);
  expect(await inProd(1, `${EMPTY_PASSPHRASE}\n${TOOL} preview --stack prod`)).toContain(MISMATCH);
  expect(await inProd(0, `${EMPTY_PASSPHRASE}\n${TOOL} status --stack prod`)).toContain(ANNOUNCEMENT);
  expect(fork.read(FILE)).toBe(keyless);
  fork.write("other.yaml", committed);
  expect(await inProd(0, `${TOOL} preview --stack prod --config-file other.yaml`, "reader")).toContain(
    "Safe",
  );
});

test("dev's env file keeps Pulumi from creating prod in dev's bucket with a passphrase", async () => {
  // In a terminal, `pulumi up` offers to do the same as this `stack init`.
  const create = `${EMPTY_PASSPHRASE}\nsource Pulumi.dev.env\npulumi stack init prod`;
  expect(await fork.type("fails", create)).toContain(NO_PASSPHRASE);
  expect(fork.read(FILE)).toBe(committed);
  expect(await fork.type(0, "source Pulumi.dev.env\npulumi stack ls")).not.toMatch(/^prod/m);
});

describe("after prod was created in dev's bucket, with an empty passphrase", () => {
  // Setting the passphrase after sourcing the env file overrides that file.
  const inDev = `source Pulumi.dev.env\n${EMPTY_PASSPHRASE}`;
  let [overwritten, refusal] = ["", ""];
  beforeAll(async () => {
    refusal = await fork.type("fails", `${inDev}\npulumi stack init prod\n${UP}`);
    overwritten = fork.read(FILE);
  });
  beforeEach(() => fork.write(FILE, overwritten));

  test("the refusal says to restore the stack's file first", () => {
    expect(overwritten).not.toContain("secretsprovider");
    expect(refusal).toContain(`${FILE}. Restore that file from Git first`);
  });

  test("the empty stack is not taken for prod", async () => {
    // `pulumi stack init` has selected the empty stack.
    const status = `source Pulumi.dev.env\n${TOOL} status`;
    expect(await fork.type(2, status)).toMatch(
      /^error: the selected stack prod has no cluster.*Add --stack prod/,
    );
    expect(await fork.type(0, `${status} --stack prod`)).toContain(ANNOUNCEMENT);
  });

  test("prod's env file keeps Pulumi from re-encrypting the state", async () => {
    const before = await stateKey();
    for (const run of [UP, "pulumi refresh --yes --skip-preview --stack prod"]) {
      const output = await fork.type("fails", `${EMPTY_PASSPHRASE}\nsource Pulumi.prod.env\n${run}`);
      expect(output).toContain(NO_PASSPHRASE);
    }
    expect(await stateKey()).toEqual(before);
  });

  test("preview, verify and restore notice the file's key, and leave the state's as it is", async () => {
    const before = await stateKey();
    const refused = (words: string) => inProd(1, `${EMPTY_PASSPHRASE}\n${TOOL} ${words} --stack prod`);
    expect(await refused("preview")).toContain(MISMATCH);
    expect(await refused("verify --format json")).toContain('"id": "state-key-differs"');
    expect(await refused("restore latest --yes")).toContain(`nothing was changed. ${MISMATCH}`);
    expect(await stateKey()).toEqual(before);
  });

  test("a state that has moved to the passphrase is noticed too, and can be moved back", async () => {
    const before = await stateKey();
    const advice = await inProd(1, `${TOOL} preview --stack prod`);
    await inProd(0, `${EMPTY_PASSPHRASE}\n${keepFileKeyCommand(advice)}`);
    fork.write(FILE, committed);
    const message = await inProd(2, `${TOOL} verify --stack prod`);
    expect(message).toContain("the state has a passphrase");

    const passphrase = await stateKey();
    const encryptionsalt = await inProd(0, /the output of `(.*?)`/.exec(message)?.[1] ?? "false");
    editFile({ secretsprovider: undefined, encryptedkey: undefined, encryptionsalt });
    await compareKeys(0);
    await inProd(0, `${EMPTY_PASSPHRASE}\n${keepFileKeyCommand(message)}`);
    expect(await stateKey()).toEqual(passphrase);

    fork.write(FILE, committed);
    await inProd(0, `${EMPTY_PASSPHRASE}\n${keepFileKeyCommand(message)}`);
    expect(await stateKey()).toEqual(before);
  });
});

describe("after the state was moved off a leaked key, with the old stack file", () => {
  const documented = (part: string) =>
    [manualBlock("replace-state-key"), manualBlock("check-state-key")]
      .flatMap((block) => block.split(/(?: &&)?\n/))
      .find((line) => line.includes(part)) ?? "false";
  let merged = "";
  beforeAll(async () => {
    await inProd(0, documented("change-secrets-provider"));
    merged = fork.read(FILE);
    fork.write(FILE, committed);
  });

  test("the weekly workflow stops before `up`, and passes once the new file is merged", async () => {
    const weekly = fork.workflow("up-stack.yml", "prod", "schedule");
    expect(await fork.type(1, weekly)).toContain(MISMATCH);
    expect(await stateKey()).toMatchObject({ state: { url: `gcpkms://${NEW_KEY}` } });
    fork.write(FILE, merged);
    await fork.type(0, weekly);
    expect(await inProd(0, documented("secrets_providers"))).toBe(`gcpkms://${NEW_KEY}`);
  });

  test("either key can be kept as the message says, while etcd is down", async () => {
    await backups.turnOff(controllers(3));
    const message = await inProd(1, `${TOOL} preview --stack prod`);
    const [, secretsprovider, encryptedkey] =
      /the state has secretsprovider (\S+) and encryptedkey (\S+)/.exec(message) ?? [];
    editFile({ secretsprovider, encryptedkey });
    expect(parse(fork.read(FILE))).toEqual(parse(merged));
    await compareKeys(0);

    fork.write(FILE, committed);
    await inProd(0, keepFileKeyCommand(message));
    await compareKeys(0);
    expect(fork.read(FILE)).toBe(committed);
    await inProd(0, "pulumi stack export --stack prod --show-secrets | grep -c 'PRIVATE KEY'", "reader");
  });
});

test("a stack without resources is refused with another stack's key, until its state has that key too", async () => {
  const inDev = (exitCode: number, command: string) =>
    fork.type(exitCode, `source Pulumi.dev.env\n${command}`);
  const guard = `${TOOL} guard --key-only --stack dev`;
  await inDev(0, guard);
  const { secretsprovider, encryptedkey } = parse(committed);
  fork.write(
    "Pulumi.dev.yaml",
    stringify({ ...parse(fork.read("Pulumi.dev.yaml")), secretsprovider, encryptedkey }),
  );
  await inDev(1, guard);
  await inDev(0, keepFileKeyCommand(await inDev(1, `${TOOL} preview --stack dev`)));
  await inDev(0, guard);
});
