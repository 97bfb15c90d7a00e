import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { parse } from "yaml";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { memberOf } from "../cannedGoogle/cloud.ts";
import { shortcuts } from "../cannedGoogle/shortcuts.ts";
import { INIT, PROJECT, World, YOU } from "../cannedGoogle/world.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { expectExit, onLaptop, ROOT } from "./harness/laptop.ts";

// Tests `etcd-on-gce init` with the real Pulumi. logins.test.ts tests it with the real gcloud.

const world = new World("quick");
const inHome = (name: string) => join(world.laptop.home, name);

function installPulumi(script: string): void {
  shortcuts.delete("pulumi");
  mkdirSync(inHome("state"));
  const path = `export PATH=${readToolchain().engineDir}:$PATH PULUMI_SKIP_UPDATE_CHECK=true PULUMI_HIDE_NOTIFICATIONS=true`;
  writeFileSync(inHome("bin/pulumi"), `#!/bin/bash\n${path}\n${script}\n`);
}

test("a stack with a passphrase keeps its backend and its key, and init does not need the passphrase", async () => {
  const { laptop } = world;
  installPulumi('exec pulumi "$@"');
  world.logIn(["roles/owner"]);
  await laptop.must(
    `pulumi login file://${inHome("state")}\nPULUMI_CONFIG_PASSPHRASE=test pulumi stack init dev`,
  );
  const { encryptionsalt } = laptop.stackFile;
  expect(await laptop.must(INIT)).toContain("needs no bucket and no KMS key");
  expect(laptop.stackFile.encryptionsalt).toBe(encryptionsalt);
  const project =
    "source Pulumi.dev.env\nPULUMI_CONFIG_PASSPHRASE=test pulumi config get --stack dev gcp:project";
  expect(await laptop.must(project)).toContain(PROJECT);
});

test("a running stack that Pulumi alone has created is taken over as it is, and never created a second time", async () => {
  const { laptop, google } = world;
  installPulumi('exec pulumi "$@"');
  world.logIn(["roles/owner"]);
  world.enableApis();
  const resources = [
    { urn: "urn:pulumi:dev::etcd-on-gce::pulumi:pulumi:Stack::etcd-on-gce-dev", type: "pulumi:pulumi:Stack" },
  ];
  const logIn = `pulumi login file://${inHome("state")}`;
  await laptop.must(`${logIn}
    export PULUMI_CONFIG_PASSPHRASE=test
    pulumi stack init dev
    pulumi config set gcp:project ${PROJECT}
    pulumi stack export >${inHome("state.json")}`);
  const state = JSON.parse(readFileSync(inHome("state.json"), "utf8"));
  writeFileSync(
    inHome("state.json"),
    JSON.stringify({ ...state, deployment: { ...state.deployment, resources } }),
  );
  await laptop.must(`PULUMI_CONFIG_PASSPHRASE=test pulumi stack import --file ${inHome("state.json")}`);
  const file = laptop.read("Pulumi.dev.yaml");

  mkdirSync(inHome("elsewhere"));
  const { exitCode, all } = await laptop.type(`pulumi login file://${inHome("elsewhere")}\n${INIT}`);
  expect([exitCode, all]).toEqual([2, expect.stringContaining("Run `pulumi login` for its backend")]);
  expect(await laptop.must(`${logIn}\n${INIT}`)).toContain("the stack already has resources");
  expect([laptop.read("Pulumi.dev.yaml"), google.changes]).toEqual([file, []]);
});

test("Pulumi keeps an empty backupBucket in the file, and a protected stack without it gets its backups", async () => {
  const { laptop } = world;
  installPulumi('export PULUMI_CONFIG_PASSPHRASE=test\nexec pulumi "$@"');
  world.logIn(["roles/owner"]);
  laptop.editStackFile({ deletionProtection: true, backupBucket: "" });
  await laptop.must(`pulumi login file://${inHome("state")}\npulumi stack init dev\n${INIT}\n${INIT}`);
  expect(laptop.stackFile.config["etcd-on-gce:backupBucket"]).toBe("");

  laptop.editStackFile({ backupBucket: undefined });
  await laptop.must(INIT);
  expect(laptop.stackFile.config).toMatchObject({
    "etcd-on-gce:backupBucket": `${PROJECT}-dev-etcd-backups`,
    "etcd-on-gce:serviceAccountEmail": `etcd-controller@${PROJECT}.iam.gserviceaccount.com`,
  });
});

test("the stack that init creates for an Owner can be deployed in the lab", async () => {
  const { laptop, google } = world;
  // Pulumi cannot reach a bucket or KMS here, so it gets local state and a passphrase instead.
  installPulumi(`export PULUMI_CONFIG_PASSPHRASE=test
case $PULUMI_BACKEND_URL in
  gs://etcd-lab-pulumi) export PULUMI_BACKEND_URL=file://${inHome("state")} ;;
  *) [[ $1 == version ]] || exit 1 ;;
esac
exec pulumi "\${@/#--secrets-provider=gcpkms:*/--secrets-provider=passphrase}"`);
  google.grant(world.addProject("etcd-lab").name, memberOf(YOU), "roles/owner");
  laptop.logIn(YOU);
  await laptop.must(`${INIT} --project etcd-lab --region europe-west1`);
  expect(laptop.read("Pulumi.dev.yaml")).toContain("europe-west1-b,europe-west1-c,europe-west1-d");
  expect(laptop.stackFile.config["etcd-on-gce:etcdVersion"]).toBe(RECOMMENDED);
  expect(existsSync(inHome("state/.pulumi/stacks/etcd-on-gce/dev.json.gz"))).toBe(true);

  const sources = ["components", "client", "core", "remote", "package.json", "tsconfig.json"];
  await execa("cp", ["-R", ...sources, laptop.fork], { cwd: ROOT });
  symlinkSync(join(ROOT, "node_modules"), join(laptop.fork, "node_modules"));
  const { config } = parse(readFileSync(join(ROOT, "Pulumi.lab.yaml"), "utf8"));
  laptop.editStackFile({}, { config: { ...config, "gcp:zone": undefined, ...laptop.stackFile.config } });
  // The lab has its own build of etcd, which the controllers accept only with its checksum.
  laptop.editStackFile(sumOf(RECOMMENDED));

  const lab = new Lab();
  lab.secrets.watch(inHome("state"));
  try {
    await lab.boot();
    const up = `source ./Pulumi.dev.env && ${inHome("bin/pulumi")} up --stack dev --yes --skip-preview`;
    const ran = await onLaptop(lab, laptop.fork, up);
    expectExit(ran, 0);
    expect(ran.stdout).toMatch(/started, controller-2/);
  } finally {
    await lab.down();
  }
});
