import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { parse, stringify } from "yaml";
import { IAP_SOURCE_RANGE } from "../../core/etcd/topology.ts";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { GATEWAY } from "../../lab/hosts/names.ts";
import { nextCommands } from "../cannedGoogle/backups.ts";
import { memberOf } from "../cannedGoogle/cloud.ts";
import { shortcuts } from "../cannedGoogle/shortcuts.ts";
import { INIT, World, YOU } from "../cannedGoogle/world.ts";
import { BUILD_LIMIT_MS, buildKubeApiserver } from "../e2e/harness/controlPlane.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";
import { ExampleSteps } from "./harness/exampleSteps.ts";
import { expectExit, onLaptop, ROOT } from "./harness/laptop.ts";

// Follows the runbook for a lost region, on the supplied prod stack. `init` needs more of Google Cloud than the lab has, so
// it runs against the canned Google, and the lab gets the accounts and buckets that it creates.

jest.setTimeout(1_800_000);

const PROJECT = "etcd-lab";
const SOURCES = ["components", "client", "core", "examples", "remote", "package.json"];
const world = new World("quick");
const lab = new Lab();
beforeAll(buildKubeApiserver, BUILD_LIMIT_MS);
afterAll(() => lab.down());

const fileOf = (stack: string) => parse(world.laptop.read(`Pulumi.${stack}.yaml`));

/** Pulumi cannot reach a bucket or KMS here, so it gets a folder for each bucket, and a passphrase. */
function installPulumi(): void {
  const { home } = world.laptop;
  shortcuts.delete("pulumi");
  const script = `#!/bin/bash
export PATH=${readToolchain().engineDir}:$PATH PULUMI_SKIP_UPDATE_CHECK=true PULUMI_CONFIG_PASSPHRASE=test
state=${home}/state/\${PULUMI_BACKEND_URL#gs://}
[[ $1 == version || ! -e $state.down ]] || exit 1
mkdir -p "$state"
PULUMI_BACKEND_URL=file://$state exec pulumi "\${@/#--secrets-provider=gcpkms:*/--secrets-provider=passphrase}"
`;
  mkdirSync(join(home, "real"));
  for (const dir of ["bin", "real"]) writeFileSync(join(home, dir, "pulumi"), script, { mode: 0o755 });
  lab.secrets.watch(join(home, "state"));
}

/** Runs commands on the laptop, against the lab. A test cannot answer the tool's questions. */
async function inLab(commands: string): Promise<string> {
  const { home, fork } = world.laptop;
  const tool = `npx() { node ${ROOT}/cli/bin.js "\${@:3}" $([[ $3 != restore ]] || echo --yes); }`;
  const ran = await onLaptop(lab, fork, `PATH=${home}/real:$PATH\n${tool}\n${commands}`, { HOME: home });
  expectExit(ran, 0);
  return ran.all ?? "";
}

async function createInLab(stack: string): Promise<void> {
  const { config } = fileOf(stack);
  const [email, bucket] = [config["etcd-on-gce:serviceAccountEmail"], config["etcd-on-gce:backupBucket"]];
  const accountId = email.split("@")[0];
  await lab.api("POST", `../../../../iam/v1/projects/${PROJECT}/serviceAccounts`, {
    accountId,
    serviceAccount: {},
  });
  mkdirSync(join(lab.dir, "buckets", bucket), { recursive: true });
  writeFileSync(join(lab.dir, `${bucket}.roles`), `${email} objectCreator`);
}

/** Starts the example control plane on the restored data, first without the old encryption key, and then with it. */
async function recoverExample(keptKey: string): Promise<void> {
  const example = new ExampleSteps("prod2", inLab, "prod2-controller-0");
  await example.paste(manualBlock("export-ssh-access"));
  await example.paste(filledIn(manualBlock("copy-control-plane-stack"), { OLD_STACK: "prod" }));
  await expect(example.start()).rejects.toThrow(/NOT_READY.*#the-encryption-key/);
  const journal = await lab.onHost("prod2-controller-0", "journalctl", "--unit=kube-apiserver");
  expect(journal).toContain("failed to decrypt data");

  await example.paste(`${manualBlock("set-encryption-key").trim()} <<<'${keptKey}'`);
  await example.start();
  await example.expectSecret();
}

test("the runbook brings the data of a stack with default settings, and a Secret, to a protected cluster in another region", async () => {
  const { laptop, google } = world;
  installPulumi();
  google.grant(world.addProject(PROJECT).name, memberOf(YOU), "roles/owner");
  laptop.logIn(YOU);
  await laptop.must(`${INIT} --stack prod --project ${PROJECT}`);
  const bucket = `${PROJECT}-prod-etcd-backups`;
  expect(google.get(`buckets/${bucket}`).json.location).toBe("US");

  // The stack gets the lab's endpoints, its mirror, and the checksum of its build of etcd.
  await execa("cp", ["-R", ...SOURCES, laptop.fork], { cwd: ROOT });
  symlinkSync(join(ROOT, "node_modules"), join(laptop.fork, "node_modules"));
  const { config } = parse(readFileSync(join(ROOT, "Pulumi.lab.yaml"), "utf8"));
  const prod = fileOf("prod");
  const sums = Object.entries(sumOf(RECOMMENDED)).map(([name, value]) => [`etcd-on-gce:${name}`, value]);
  prod.config = { ...config, ...prod.config, ...Object.fromEntries(sums) };
  // The lab's tunnels come from its gateway, which is outside the new stack's subnet.
  prod.config["etcd-on-gce:sshSourceRanges"] = [IAP_SOURCE_RANGE, `${GATEWAY}/32`];
  prod.config["etcd-on-gce:exportSshAccess"] = true;
  writeFileSync(join(laptop.fork, "Pulumi.prod.yaml"), stringify(prod));

  await lab.must("build", "storage");
  await lab.boot();
  await lab.setTunnels({ startMs: 0 });
  await createInLab("prod");
  await inLab(`source Pulumi.prod.env && pulumi up --stack prod --yes --skip-preview &&
    npx --no etcd-on-gce etcdctl --stack prod put before outage`);
  const example = new ExampleSteps("prod", inLab);
  await example.create();
  await example.start();
  await example.createSecret();
  const keptKey = await example.paste(manualBlock("print-encryption-key"));
  await inLab("npx --no etcd-on-gce backup --stack prod");

  lab.allowsOverlappingStops("the whole region goes down");
  for (const [index, letter] of ["a", "b", "c"].entries())
    await lab.api("POST", `zones/us-west1-${letter}/instances/controller-${index}/stop`);
  writeFileSync(join(laptop.home, `state/${PROJECT}-pulumi.down`), "");
  for (const { name, json } of google.resources.values())
    if (name.includes("/locations/us-west1/") || json.location === "US-WEST1") google.resources.delete(name);
  google.hasOutage = true;

  // The lab has no deny rules, so tests/unit/docs/lostRegion.test.ts checks the fence.
  // The canned Google has two regions.
  const prepare = filledIn(manualBlock("prepare-new-stack"), { ON_CALL: "group:oncall@example.com" })
    .replace(/^NEW_REGION=.*/m, "NEW_REGION=europe-west1")
    .replace(" init ", " init --yes ");
  const next = nextCommands(await laptop.must(`source Pulumi.prod.env\n${prepare}`));
  expect(next.slice(1)).toEqual(["source ./Pulumi.prod2.env"]);
  expect(fileOf("prod2").config).toMatchObject({
    "etcd-on-gce:subnetCidr": "10.241.0.0/24",
    "etcd-on-gce:apiServerSourceRanges": "10.241.0.32/28",
  });
  await createInLab("prod2");
  // A copy does not inherit credentials for Google, and the lab's plugin needs this one.
  const prod2 = fileOf("prod2");
  prod2.config["gcp:accessToken"] = config["gcp:accessToken"];
  writeFileSync(join(laptop.fork, "Pulumi.prod2.yaml"), stringify(prod2));

  const shell = "STACK=prod2\nsource Pulumi.prod2.env\n";
  const listed = await inLab(shell + manualBlock("list-backups-for-new-stack"));
  const BACKUP =
    listed
      .match(/gs:\S+\.db$/gm)
      ?.sort()
      .at(-1) ?? "";
  expect(await inLab(shell + filledIn(manualBlock("restore-to-new-stack"), { BACKUP }))).toMatch(
    /^Restored/m,
  );

  expect(await inLab(`${shell}npx --no etcd-on-gce etcdctl --stack prod2 get before`)).toContain("outage");
  await inLab(`${shell}npx --no etcd-on-gce backup --stack prod2`);
  expect(readdirSync(join(lab.dir, "buckets", `${PROJECT}-prod2-etcd-backups`)).join()).toContain(
    "-prod2-controller-",
  );

  await recoverExample(keptKey);
});
