import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { COMMANDS, main } from "../../../cli/main.ts";
import { keyMismatch } from "../../../cli/stack/secretsKey.ts";
import { captureOutput } from "../../captureOutput.ts";
import { envFileAfterInit } from "../../stacks/envFile.ts";
import { stackExport } from "./verify/cluster.ts";

// Which stack the commands open, and under which key. tests/soak/stateInBucket.test.ts does this with the real Pulumi.

const KEY_URL = "gcpkms://projects/acme-prod/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd";
const KMS_FILE = { secretsprovider: KEY_URL, encryptedkey: "Zmlyc3Q=" };
const KMS_STATE = { type: "cloud", state: { url: KEY_URL, encryptedkey: "Zmlyc3Q=" } };
const PASSPHRASE_FILE = { encryptionsalt: "v1:one" };
const PASSPHRASE_STATE = { type: "passphrase", state: { salt: "v1:two" } };
const STACK = { urn: "urn:pulumi:prod::etcd-on-gce::pulumi:pulumi:Stack::etcd-on-gce-prod" };
const DISK = {
  urn: "urn:pulumi:prod::etcd-on-gce::etcd-on-gce:index:ControllerVm$gcp:compute/disk:Disk::controller-0-data",
  type: "gcp:compute/disk:Disk",
  outputs: { project: "deployed-project" },
};
const MISMATCH = "Pulumi.prod.yaml does not have the key";

const ownEnv = process.env;
let dir: string;
const write = (name: string, text: string) => writeFileSync(join(dir, name), text, { mode: 0o755 });
const exported = (provider: object, resources: object[] = [STACK, DISK]) =>
  JSON.stringify({ deployment: { secrets_providers: provider, resources } });
const pulumiFails = (message: string) =>
  write("pulumi", `#!/bin/sh\necho "error: ${message}" >&2\nexit 255\n`);
const pulumiCalls = () => readFileSync(join(dir, "calls"), "utf8").match(/^\w+ \S+/gm) ?? [];

function run(words: string) {
  const [name = "", ...rest] = words.split(" ");
  return captureOutput(() => main([name, "--cwd", dir, ...rest]));
}

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-stack-"));
  // Neither ssh nor gcloud can be found, so no command gets as far as a connection.
  process.env = { PATH: dir, PULUMI_BACKEND_URL: "gs://acme-prod-pulumi" };
  write("Pulumi.yaml", "name: etcd-on-gce\n");
  for (const stack of ["dev", "prod"]) {
    write(`Pulumi.${stack}.yaml`, stringify({ ...KMS_FILE, config: { "gcp:project": `acme-${stack}` } }));
    write(
      `Pulumi.${stack}.env`,
      `export PROJECT=acme-${stack}\nexport PULUMI_BACKEND_URL="gs://$PROJECT-pulumi"\n`,
    );
  }
  write("calls", "");
  write("state", exported(KMS_STATE));
  write(
    "pulumi",
    `#!/bin/sh\ncd '${dir}'\necho "$*" >>calls\ncase $2 in export) /bin/cat state ;; --show-name) echo acme/prod ;; esac\n`,
  );
});
afterEach(() => {
  process.env = ownEnv;
  rmSync(dir, { recursive: true });
});

test("status reads restoreFrom from the file that --config-file names, and verify does not read it", async () => {
  write("state", exported(KMS_STATE, [STACK, ...stackExport().deployment.resources]));
  write("other.yaml", stringify(KMS_FILE));
  expect((await run("verify --config-file other.yaml")).stdout).toContain("controller-0");
  expect(pulumiCalls()).not.toContain("config get");
  await run("status --config-file other.yaml");
  expect(readFileSync(join(dir, "calls"), "utf8")).toMatch(/^config get .*--config-file other\.yaml/m);
});

test("status warns about a --config-file that does not exist in the project's directory", async () => {
  write("state", exported(KMS_STATE, [STACK, ...stackExport().deployment.resources]));
  expect((await run("status --config-file typo.yaml")).stderr).toMatch(
    /^warning: .*typo\.yaml does not exist/m,
  );
  expect((await run("status --config-file Pulumi.dev.yaml")).stderr).not.toContain("--config-file");
});

describe("a stack that cannot be opened", () => {
  const NO_LOGIN = "PULUMI_ACCESS_TOKEN must be set for login during non-interactive CLI sessions";
  const NO_STACK = "no stack named 'prod' found";

  test.each([
    ["", "logs", NO_LOGIN, /^error: .*Add --stack\..*dev, prod/],
    ["gs://acme-prod-pulumi", "verify", "no stack selected", /^error: .*Add --stack\..*dev, prod/],
    [
      "gs://acme-prod-pulumi",
      "reboot --stack prdo",
      "no stack named 'prdo' found",
      /^error: --stack: got prdo.*dev, prod/,
    ],
    [
      "gs://acme-prod-pulumi/",
      "status --stack prod",
      NO_STACK,
      /^error: .*--stack.*\n.*\n.*#recover-the-state\n$/,
    ],
    ["gs://acme-prod-pulumi", "status --stack prod", "oauth2: invalid_grant", /^error: .*gcloud auth login/],
    ["gs://acme-prod-pulumi", "status --stack prod", "Error 503", /^error: `pulumi stack export` failed/],
    ["", "status --stack prod", "Error 503", /^error: `pulumi stack export` failed/],
    ["", "status --cwd /", NO_LOGIN, /^error: there is no Pulumi.yaml in \/ .*--cwd/],
  ])("with the backend %j, `%s` puts the cause before %j", async (backend, words, message, cause) => {
    process.env.PULUMI_BACKEND_URL = backend;
    pulumiFails(message);
    const { stderr } = await run(words);
    expect(stderr).toMatch(cause);
    expect(stderr).toContain(message);
  });

  test.each([
    ["status --stack prod", NO_LOGIN, "pulumi login"],
    ["status", NO_LOGIN, "pulumi login"],
    ["status --stack dev", NO_STACK, "--stack"],
    ["status", "no stack selected", "--stack"],
  ])(
    "`%s` does not point to an env file that is missing or for another project after %j",
    async (words, message, fix) => {
      delete process.env.PULUMI_BACKEND_URL;
      rmSync(join(dir, "Pulumi.dev.env"));
      write("Pulumi.prod.yaml", stringify({ config: { "gcp:project": "another-project" } }));
      pulumiFails(message);
      const { stderr } = await run(words);
      expect(stderr.split("\n")[0]).toContain(fix);
      expect(stderr).not.toMatch(/\.env|env file/);
    },
  );

  describe.each([
    ["PROJECT", "export PROJECT=$(cat project)\nexport PULUMI_BACKEND_URL=gs://acme-prod-pulumi\n"],
    [
      "PROJECT",
      "export PROJECT=acme-prod\nexport PULUMI_BACKEND_URL=gs://$PROJECT-pulumi\nreadonly PROJECT\n",
    ],
    ["PULUMI_BACKEND_URL", "export PROJECT=acme-prod\nexport PULUMI_BACKEND_URL=$(cat backend)\n"],
  ])("if the tool cannot be sure of %s in %j", (variable, text) => {
    beforeEach(() => {
      delete process.env.PULUMI_BACKEND_URL;
      rmSync(join(dir, "Pulumi.dev.env"));
      write("Pulumi.prod.env", text);
    });

    test.each([NO_LOGIN, NO_STACK])("it says that it has ignored the file, before %j", async (message) => {
      pulumiFails(message);
      const { stderr } = await run("status --stack prod");
      expect(stderr).toMatch(
        new RegExp(`^error: .*Pulumi.prod.env was ignored, .* of ${variable}\\b.*source `),
      );
      expect(stderr).not.toContain("pulumi login");
    });

    test("it asks for the stack's name, and not for a login", async () => {
      pulumiFails(NO_LOGIN);
      expect((await run("status")).stderr).toMatch(/^error: .*Add --stack/);
    });
  });

  test("the selected stack in another stack's bucket is refused only if it has no cluster", async () => {
    process.env.PULUMI_BACKEND_URL = "gs://acme-dev-pulumi";
    expect((await run("recover")).result).toBe(0);
    write("state", exported(PASSPHRASE_STATE, [STACK]));
    expect(await run("recover")).toMatchObject({
      result: 1,
      stderr: expect.stringMatching(/Add --stack prod$/m),
    });
  });
});

describe("with --stack", () => {
  const BLOCKED = "/dev/null/no-passphrase--see-troubleshooting.md";
  const SOURCED_DEV = {
    PULUMI_BACKEND_URL: "gs://acme-dev-pulumi",
    PULUMI_DIY_BACKEND_GZIP: "true",
    PULUMI_CONFIG_PASSPHRASE_FILE: BLOCKED,
  };
  const OWN_ENVIRONMENT = `gs://acme-prod-pulumi true ${BLOCKED} unset unset`;
  /** `init` and `selftest` choose their backends themselves. */
  const ARGUMENTS: Record<string, string> = {
    credentials: " --output keys",
    ssh: " controller-0",
    etcdctl: " get x",
    guard: " --key-only",
    restore: " latest",
  };
  const commands = COMMANDS.map(({ name }) => name).filter(
    (name) => !["init", "selftest", "workflows"].includes(name),
  );

  /** What Pulumi sees when the command starts it from a shell with these variables. */
  async function seenByPulumi(name: string, shell: NodeJS.ProcessEnv): Promise<string[]> {
    process.env = { PATH: dir, ...shell };
    const variables = `$PULUMI_BACKEND_URL $PULUMI_DIY_BACKEND_GZIP $PULUMI_CONFIG_PASSPHRASE_FILE \${PULUMI_CONFIG_PASSPHRASE-unset} \${SSH_AUTH_SOCK-unset}`;
    write("calls", "");
    write("pulumi", `#!/bin/sh\necho ${variables} >>'${dir}/calls'\nexit 255\n`);
    await run(`${name} --stack prod${ARGUMENTS[name] ?? ""}`);
    return [...new Set(readFileSync(join(dir, "calls"), "utf8").trim().split("\n"))];
  }

  beforeEach(() => write("Pulumi.prod.env", envFileAfterInit("acme-prod")));

  test.each(commands)("%s uses the stack's backend and safeguards in any shell", async (name) => {
    const careless = { PULUMI_CONFIG_PASSPHRASE: "", SSH_AUTH_SOCK: join(dir, "dead") };
    for (const shell of [{}, SOURCED_DEV, careless])
      expect(await seenByPulumi(name, shell)).toEqual([OWN_ENVIRONMENT]);
  });

  test.each([
    ["is a copy of another project's", envFileAfterInit("acme-dev")],
    ["computes the backend", "export PROJECT=acme-prod\nexport PULUMI_BACKEND_URL=$(cat url)\n"],
  ])("the shell's backend stays if the env file %s", async (_, text) => {
    write("Pulumi.prod.env", text);
    expect(await seenByPulumi("status", { PULUMI_BACKEND_URL: "file://~" })).toEqual([
      "file://~ unset unset",
    ]);
  });

  test("a stack in Pulumi Cloud, or with a passphrase, gets rid of another stack's backend and safeguard", async () => {
    write("Pulumi.prod.env", "export PROJECT=acme-prod\nexport PULUMI_BACKEND_URL=''\n");
    const shell = { ...SOURCED_DEV, PULUMI_CONFIG_PASSPHRASE: "mine" };
    expect(await seenByPulumi("status", shell)).toEqual(["true mine unset"]);
  });

  test("a file that Windows has saved gives the same backend, and a warning that a shell cannot source it", async () => {
    const text = envFileAfterInit("acme-prod").replaceAll("\n", "\r\n");
    write("Pulumi.prod.env", `\ufeff${text}`);
    expect(await seenByPulumi("status", {})).toEqual([OWN_ENVIRONMENT]);
    process.env = { PATH: dir };
    expect((await run("status --stack prod")).stderr).toMatch(/^warning: a shell cannot source .*prod.env/);
  });

  test("a pulumi command in the advice sources the env file only if this shell lacks it", async () => {
    write("Pulumi.prod.yaml", stringify({ ...PASSPHRASE_FILE, config: { "gcp:project": "acme-prod" } }));
    process.env = { PATH: dir, ...SOURCED_DEV };
    expect((await run("preview --stack prod")).stdout).toMatch(/`source \S+\/Pulumi.prod.env && pulumi /);
    process.env = { PATH: dir, ...SOURCED_DEV, PULUMI_BACKEND_URL: "gs://acme-prod-pulumi" };
    expect((await run("preview --stack prod")).stdout).toMatch(/`pulumi (?!up`|refresh`)/);
  });

  test("an env file that cannot be read with certainty is named if the stack is not found", async () => {
    write("Pulumi.prod.env", "export PROJECT=acme-prod\nexport PULUMI_BACKEND_URL=$(cat url)\n");
    pulumiFails("no stack named 'prod' found");
    expect((await run("status --stack prod")).stderr).toMatch(
      /^error: .*was ignored.*`source .*prod.env` first/,
    );
  });
});

describe("the stack and its project", () => {
  test.each(["status", "verify", "defrag", "reboot", "recover", "restore --abort"])(
    "%s names them first",
    async (words) => {
      const { stdout, stderr } = await run(words);
      expect(stderr).toMatch(/^Stack prod, Google Cloud project deployed-project\n/);
      expect(stdout).not.toContain("Stack prod");
    },
  );

  test("before the first `up`, they come from Pulumi and the stack's file", async () => {
    write("state", exported(KMS_STATE, []));
    expect((await run("recover")).stderr).toBe(
      "Stack prod, Google Cloud project acme-prod (it has no cluster in this backend)\n",
    );
  });
});

describe("comparing keys", () => {
  test.each([
    ["the same KMS key", KMS_STATE, KMS_FILE, false],
    ["the same KMS key and a leftover salt", KMS_STATE, { ...KMS_FILE, ...PASSPHRASE_FILE }, false],
    ["another KMS key", KMS_STATE, { ...KMS_FILE, secretsprovider: `${KEY_URL}-2` }, true],
    ["another data key", KMS_STATE, { ...KMS_FILE, encryptedkey: "c2Vjb25k" }, true],
    ["no data key", KMS_STATE, { secretsprovider: KEY_URL }, true],
    ["no key over a KMS state", KMS_STATE, {}, true],
    ["a passphrase over a KMS state", KMS_STATE, PASSPHRASE_FILE, true],
    ["a KMS key over a passphrase state", PASSPHRASE_STATE, KMS_FILE, true],
    ["a KMS key over Pulumi Cloud's", { type: "service" }, KMS_FILE, true],
    ["another salt", PASSPHRASE_STATE, { secretsprovider: "passphrase", ...PASSPHRASE_FILE }, false],
    ["no key over a passphrase state", PASSPHRASE_STATE, {}, false],
    ["no key in Pulumi Cloud", { type: "service" }, {}, false],
  ])("a file with %s", (_, state, file, differs) => {
    write("Pulumi.prod.yaml", stringify(file));
    expect(keyMismatch(exported(state), { cwd: dir }) !== undefined).toBe(differs);
    // A state without resources is compared only if it has a KMS key.
    expect(keyMismatch(exported(state, []), { cwd: dir }) !== undefined).toBe(differs && state === KMS_STATE);
  });

  test.each(["stackConfigDir", "config"])(
    "the file is looked for in %s, and a missing one has no key",
    (field) => {
      write("Pulumi.yaml", `name: etcd-on-gce\n${field}: stacks\n`);
      expect(keyMismatch(exported(KMS_STATE), { cwd: dir })?.inFile).toBe(
        "no key, because it does not exist",
      );
      mkdirSync(join(dir, "stacks"));
      write("stacks/Pulumi.prod.yaml", stringify(PASSPHRASE_FILE));
      expect(keyMismatch(exported(KMS_STATE), { cwd: join(dir, "stacks") })?.inFile).toBe("a passphrase");
    },
  );

  test("another project's file is not compared", () => {
    write("Pulumi.yaml", "name: control-plane\n");
    expect(keyMismatch(exported(PASSPHRASE_STATE), { cwd: dir })).toBeUndefined();
  });
});

describe("with another key in the stack's file", () => {
  beforeEach(() => {
    write("Pulumi.prod.yaml", stringify(PASSPHRASE_FILE));
    write("other.yaml", stringify(KMS_FILE));
  });

  test.each(["preview", "guard --key-only --stack prod", "restore latest --yes", "restore latest --dry-run"])(
    "%s shows both keys, and fails before Pulumi can change anything",
    async (words) => {
      const { result, stdout, stderr } = await run(words);
      expect([result, pulumiCalls()]).toEqual([1, ["stack export"]]);
      expect(stdout + stderr).toContain(
        `${KEY_URL} and encryptedkey Zmlyc3Q=\n  the file has  a passphrase\n`,
      );
      expect(stdout + stderr).toMatch(/may be empty.*\nTo keep the state's key.*\nTo keep the file's key/);
      expect(stdout + stderr).toContain("export PULUMI_CONFIG_PASSPHRASE after you source");
    },
  );

  test.each(["--continue", "--abort"])("restore %s warns and goes on", async (flag) => {
    const { stderr } = await run(`restore ${flag}`);
    expect(stderr).toMatch(new RegExp(`^warning: [^\n]*${MISMATCH}.*Asking the controllers`, "ms"));
    write("Pulumi.prod.yaml", "config: [");
    expect((await run(`restore ${flag}`)).stderr).toMatch(/not compared.*Asking the controllers/s);
  });

  test.each(["--config-file other.yaml", "--config-file=other.yaml"])(
    "%s is compared instead",
    async (flag) => {
      expect(await run(`guard --key-only --stack prod ${flag}`)).toEqual({
        result: 0,
        stdout: "",
        stderr: "",
      });
      await run(`preview --diff ${flag}`);
      expect(pulumiCalls()).toContain("preview --json");
    },
  );

  test("verify reports it before any fix that runs Pulumi", async () => {
    write("state", exported(KMS_STATE, [STACK, ...stackExport().deployment.resources]));
    const { findings } = JSON.parse((await run("verify --format json")).stdout);
    expect(findings[0]).toMatchObject({ id: "state-key-differs", isReminder: false });
    write("other.yaml", "config: [");
    expect((await run("verify --config-file other.yaml")).stdout).toMatch(
      /^Not checked: the state's key: .*other.yaml/m,
    );
  });
});

describe("before the first `up`, with a passphrase in the stack's file", () => {
  const EMPTY = exported(KMS_STATE, []);
  beforeEach(() => {
    write("state", EMPTY);
    write("Pulumi.prod.yaml", stringify(PASSPHRASE_FILE));
  });

  test.each(["preview", "guard --key-only --stack prod", "restore latest --yes"])(
    "%s fails, and its way out needs no resource",
    async (words) => {
      const { result, stdout, stderr } = await run(words);
      expect([result, stdout + stderr]).toEqual([1, expect.stringContaining(MISMATCH)]);
      expect(stdout + stderr).toMatch(/pulumi refresh --yes --cwd .* --stack \S*prod/);
    },
  );

  test.each([
    ["acme/prod", "a passphrase"],
    ["organization/etcd-on-gce/prod", "a passphrase"],
    ["organization/control-plane/prod", undefined],
    ["dev", undefined],
  ])("the name %s selects the file to compare", (stack, inFile) => {
    expect(keyMismatch(EMPTY, { cwd: dir, stack })?.inFile).toBe(inFile);
    process.env.PULUMI_STACK = stack;
    expect(keyMismatch(EMPTY, { cwd: dir })?.inFile).toBe(inFile);
  });

  test("a state that records no key is not compared", () => {
    expect(keyMismatch(JSON.stringify({ deployment: {} }), { cwd: dir })).toBeUndefined();
  });
});

describe("guard --key-only", () => {
  test.each(["--key-only", "--key-only --stack prod preview.json", "--config-file other.yaml"])(
    "`guard %s` is a usage error",
    async (flags) => {
      expect(await run(`guard ${flags}`)).toMatchObject({
        result: 2,
        stderr: expect.stringContaining("--key-only"),
      });
      expect(pulumiCalls()).toEqual([]);
    },
  );

  test("fails if the state cannot be read, and keeps Pulumi's error out of the comment", async () => {
    pulumiFails("Error 403");
    const { result, stdout, stderr } = await run("guard --key-only --stack prod");
    expect([result, stderr]).toEqual([2, expect.stringContaining("Error 403")]);
    expect(stdout).toContain("Nothing was judged");
    expect(stdout).not.toContain("403");
  });
});
