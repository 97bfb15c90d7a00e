import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stackStatusOf } from "../../../cli/init/decide/answers/stackStatus.ts";
import { stackActions } from "../../../cli/init/decide/stack/stackActions.ts";
import { type Goal, goalOf } from "../../../cli/init/goal/goal.ts";
import { readLocalProject } from "../../../cli/init/observe/files.ts";
import { OLDEST_PULUMI } from "../../../cli/preflight/access.ts";
import { chooseZones } from "../../../cli/preflight/capacity.ts";
import { absent, known } from "../../../cli/preflight/fact.ts";
import { verdictOf } from "../../../cli/preflight/policies.ts";
import { ROOT, read } from "../repository.ts";

const project = "my-project";
const fork = { ...readLocalProject(ROOT, "new"), settings: { machineType: "e2-medium" } };
const keyIn = (id: string, name = "etcd") =>
  `projects/${id}/locations/us-west1/keyRings/pulumi/cryptoKeys/${name}`;
function commands(goal: Goal, resources?: number): string {
  const status = stackStatusOf(goal, resources ? known({ resources }) : absent());
  return stackActions(goal, status, goal.newSettings, ["us-west1-b"])
    .map(({ command }) => command)
    .join("\n");
}

test("a new stack gets compressed state and its zones, and a stack with resources keeps its settings", () => {
  const actions = (resources?: number) => commands(goalOf(fork, { project }), resources);
  expect(actions()).toContain("export PULUMI_DIY_BACKEND_GZIP=true");
  expect(actions()).toContain("etcd-on-gce:zones=us-west1-b");
  expect(actions(64)).not.toMatch(/stack init|config set/);
});

test.each([
  [{ provider: { project: "another-one" } }, "is for another-one"],
  [{ secretsProvider: "a passphrase" }, "encrypted with a passphrase"],
  [{ secretsProvider: `gcpkms://${keyIn("another-one")}` }, "encrypted with gcpkms://projects/another-one"],
])("another cluster's stack file is refused: %j", (file, message) => {
  expect(() => goalOf({ ...fork, ...file }, { project })).toThrow(message);
});

test("an existing stack keeps its key", () => {
  const existing = { ...fork, secretsProvider: `gcpkms://${keyIn(project, "etcd-2")}` };
  expect(goalOf(existing, { project }).backend).toMatchObject({ key: keyIn(project, "etcd-2") });
  expect(() => goalOf(existing, { project, kmsKey: keyIn(project) })).toThrow("encrypted with");
});

test("--kms-key must be a key's full name", () => {
  expect(() => goalOf(fork, { project, kmsKey: "etcd; true" })).toThrow('--kms-key: got "etcd; true"');
});

test("an existing stack is not moved to another bucket", () => {
  const envFile = `export PROJECT=${project}\nexport PULUMI_BACKEND_URL=gs://first-bucket\n`;
  const existing = { ...fork, secretsProvider: `gcpkms://${keyIn(project)}`, envFile };
  expect(() => goalOf(existing, { project, bucket: "second-bucket" })).toThrow("is in gs://first-bucket");
  expect(goalOf(existing, { project }).backend).toMatchObject({ bucket: "first-bucket" });
});

test.each([
  ["new EtcdCluster('etcd', {})", false],
  ["new EtcdCluster('etcd', stackSettings())", true],
])("a program with %s gets settings in its own namespace: %s", (source, getsSettings) => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-init-"));
  writeFileSync(join(dir, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
  writeFileSync(join(dir, "index.ts"), source);
  const local = readLocalProject(dir, "dev");
  rmSync(dir, { recursive: true });
  const text = commands(goalOf(local, { project }));
  expect(text).toContain("gcp:project=my-project");
  expect(text.includes("mine:sshReach=iap")).toBe(getsSettings);
});

test("zones that lack the machine type are skipped, or named if the user chose them", () => {
  const zones = ["a", "b", "c", "f"].map((letter) => `us-central1-${letter}`);
  const machineTypes = zones.slice(1).map((zone) => ({ name: "c3-standard-4", zone, guestCpus: 4 }));
  const region = { name: "us-central1", zones, quotas: [], machineTypes };
  expect(chooseZones(region, ["c3-standard-4"], undefined).zones).toEqual(zones.slice(1));
  expect(chooseZones(region, ["c3-standard-4"], zones).result.detail).toMatch(
    /not offered in us-central1-a$/,
  );
});

test.each([
  [{}, "allowed"],
  [{ allValues: "DENY" as const }, "denied"],
  [{ allowedValues: ["is:projects/debian-cloud"] }, "allowed"],
  [{ allowedValues: ["projects/ours"] }, "denied"],
  [{ allowedValues: ["under:folders/1"] }, "unknown"],
])("the list policy %j makes Debian's images %s", (listPolicy, verdict) => {
  expect(verdictOf({ listPolicy }, ["projects/debian-cloud"])).toBe(verdict);
});

test("the check asks for the Pulumi version that the program requires", () => {
  expect(read("Pulumi.yaml")).toContain(`">=${OLDEST_PULUMI}"`);
});

test("--bucket cannot hide a state that the env file names in a way that init cannot read", () => {
  const envFile = `export PROJECT=${project}\nexport PULUMI_BACKEND_URL=gs://state\nsource ~/.secrets\n`;
  const local = { ...fork, envFile, secretsProvider: `gcpkms://${keyIn(project)}` };
  expect(() => goalOf(local, { project, bucket: "typo" })).toThrow(/cannot tell.*below any `source`/);
});
