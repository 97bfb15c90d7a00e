import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { restore } from "../../../cli/commands/restore.ts";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { containsRange } from "../../../core/cidr.ts";
import { parseBackup } from "../../../core/etcd/backup.ts";
import { CONTROLLER_TAG, controllersOf } from "../../../core/etcd/topology.ts";
import { monitoringOf } from "../../cannedGoogle/apis/monitoring.ts";
import { CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { INIT, PROJECT, World } from "../../cannedGoogle/world.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { envFileAfterInit } from "../../stacks/envFile.ts";

// The runbook for a lost region. tests/soak/lostRegion.test.ts follows it in the lab.

// The tool's modules load before World does, which would replace these too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());
jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

const fence = manualBlock("fence-old-cluster");
const ON_CALL = "group:oncall@example.com";
// The canned Google has two regions, and a test cannot answer init's question.
const prepare = filledIn(manualBlock("prepare-new-stack"), { ON_CALL })
  .replace(/^NEW_REGION=.*/m, "NEW_REGION=europe-west1")
  .replace(" init ", " init --yes ");
const listBackups = manualBlock("list-backups-for-new-stack");
const restoreBackup = filledIn(manualBlock("restore-to-new-stack"), {
  BACKUP: "gs://my-etcd-backups/20260131T120000Z-controller-0-3.5.21.db",
});
const world = new World("quick");

const settingsOf = (stack: string) =>
  requireValidSettings(inNamespace(parse(world.laptop.read(`Pulumi.${stack}.yaml`)).config, "etcd-on-gce"));

test("the fence denies both of etcd's ports on the old controllers, ahead of every other rule", async () => {
  writeFileSync(join(world.laptop.fork, "Pulumi.prod.env"), envFileAfterInit(PROJECT));
  const { stdout } = await world.laptop.type(`gcloud() { printf '%s\\n' "$@"; }\n${fence}`);
  const old = settingsOf("prod");
  const ports = controllersOf(old).flatMap(({ clientUrl, peerUrl }) =>
    [clientUrl, peerUrl].map((url) => `tcp:${new URL(url).port}`),
  );
  expect(stdout.split("\n")).toEqual(
    expect.arrayContaining([
      `--network=${old.networkName}`,
      `--target-tags=${CONTROLLER_TAG}`,
      `--rules=${[...new Set(ports)].join()}`,
      "--action=deny",
      "--priority=0",
    ]),
  );
});

/** Deploys prod with its default settings, and takes away everything in its region. */
async function loseRegion() {
  const { google, laptop } = world;
  world.logIn(["roles/owner"]);
  await laptop.must(`${INIT} --stack prod
    source Pulumi.prod.env
    pulumi config set --stack prod etcd-on-gce:apiServerSourceRanges 10.240.0.32/28
    pulumi up --stack prod`);
  const old = settingsOf("prod");
  const inOldRegion = () =>
    [...google.resources.values()].filter(
      ({ name, json }) =>
        name.includes(`/locations/${old.region}/`) || json.location === old.region.toUpperCase(),
    );
  expect(inOldRegion()).not.toEqual([]);
  for (const { name } of inOldRegion()) google.resources.delete(name);
  google.hasOutage = true;
  return { old, inOldRegion };
}

const policiesOf = (stack: string) =>
  monitoringOf(world.google, PROJECT).alertPolicies.filter(({ displayName }) =>
    displayName.startsWith(`${stack}:`),
  );

test("with default settings, an Owner gets to the backup and a protected new stack, without anything in the lost region", async () => {
  const { old, inOldRegion } = await loseRegion();
  const pulumi = jest.spyOn(world.laptop.pulumi, "run");
  const showArguments = `npx() { printf 'typed: %s\\n' "\${@:4}"; }`;
  const output = await world.laptop.must(
    ["source Pulumi.prod.env", prepare, listBackups, showArguments, restoreBackup].join("\n"),
  );

  expect(inOldRegion()).toEqual([]);
  // Pulumi would wait for a bucket whose region is down.
  const backends = pulumi.mock.calls.flatMap(([{ args, env }]) =>
    args[0] === "version" ? [] : env.PULUMI_BACKEND_URL,
  );
  expect([...new Set(backends)]).toEqual([`gs://${PROJECT}-pulumi-prod2`]);
  expect(output).toMatch(new RegExp(`^SAVED .*\\n.* gs://${old.backupBucket}/\\S+\\.db$`, "m"));
  const now = settingsOf("prod2");
  expect(now).toMatchObject({
    region: "europe-west1",
    etcdVersion: old.etcdVersion,
    backupBucket: `${PROJECT}-prod2-etcd-backups`,
    serviceAccountEmail: `prod2-${CONTROLLERS}`,
    alerts: true,
  });
  expect(nextCommands(output).slice(1)).toEqual(["source ./Pulumi.prod2.env"]);
  expect(now.apiServerSourceRanges.map((range) => containsRange(now.subnetCidr, range))).toEqual([true]);
  expect([policiesOf("prod").length, policiesOf("prod2").length]).toEqual([3, 3]);
  expect(world.google.get(`buckets/${now.backupBucket}`).bindings).toContainEqual({
    role: "roles/storage.admin",
    members: expect.arrayContaining([ON_CALL]),
  });
  for (const [index, { name, ip, zone }] of controllersOf(now).entries()) {
    expect(zone).toMatch(/^europe-west1-/);
    expect(name).not.toBe(controllersOf(old)[index]?.name);
    expect(ip).not.toBe(controllersOf(old)[index]?.ip);
  }
  const [options, [source]] = restore.parse(
    [...output.matchAll(/^typed: (.*)$/gm)].map(([, word = ""]) => word),
  );
  expect([options.stack, parseBackup(String(source))]).toEqual(["prod2", expect.anything()]);
});

test("if the backups hold init up, the page's edits let the same block finish without backups and alerts", async () => {
  const { google, laptop } = world;
  await loseRegion();
  google.add(`buckets/${PROJECT}-prod2-etcd-backups`, world.addProject("a-strangers-project"));
  const block = `source Pulumi.prod.env\n${prepare}`;
  expect((await laptop.type(block)).exitCode).toBe(1);

  const edited = laptop
    .read("Pulumi.prod2.yaml")
    .replace(/alerts: .*/, 'alerts: false\n  etcd-on-gce:backupBucket: ""');
  writeFileSync(join(laptop.fork, "Pulumi.prod2.yaml"), edited);
  await laptop.must(block);
  expect(settingsOf("prod2")).toMatchObject({ backupBucket: "", alerts: false, subnetCidr: "10.241.0.0/24" });
  expect([policiesOf("prod").length, policiesOf("prod2").length]).toEqual([3, 0]);
});
