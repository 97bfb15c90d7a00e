import { parse } from "yaml";
import { restore } from "../../../cli/commands/restore.ts";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { parseBackup } from "../../../core/etcd/backup.ts";
import { CONTROLLER_TAG, controllersOf } from "../../../core/etcd/topology.ts";
import { monitoringOf } from "../../cannedGoogle/apis/monitoring.ts";
import { BACKUP_FLAGS, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, World, YOU } from "../../cannedGoogle/world.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";

// The runbook for a lost region. tests/soak/moveIn.test.ts restores onto a new stack in the lab.

// The tool's modules load before World does, which would replace these too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());
jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

const fence = manualBlock("fence-old-cluster");
const newStack = manualBlock("prepare-new-stack");
const listBackups = manualBlock("list-backups-for-new-stack");
const restoreBackup = filledIn(manualBlock("restore-to-new-stack"), {
  BACKUP: "gs://my-etcd-backups/20260131T120000Z-controller-0-3.5.21.db",
});
const world = new World("quick");

const settingsOf = (stack: string) =>
  requireValidSettings(inNamespace(parse(world.laptop.read(`Pulumi.${stack}.yaml`)).config, "etcd-on-gce"));

test("the fence denies both of etcd's ports on the old controllers, ahead of every other rule", async () => {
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

test("an Owner gets to a new stack and its backup without anything in the lost region, and then turns backups and alerts on", async () => {
  const { google, laptop } = world;
  world.logIn(["roles/owner"]);
  google.grant(world.addProject("my-backup-project").name, memberOf(YOU), "roles/owner");
  await laptop.must(`${INIT} --stack prod ${BACKUP_FLAGS}\nsource Pulumi.prod.env\npulumi up --stack prod`);
  const old = settingsOf("prod");
  const inOldRegion = () =>
    [...google.resources.values()].filter(
      ({ name, json }) =>
        name.includes(`/locations/${old.region}/`) || json.location === old.region.toUpperCase(),
    );
  expect(inOldRegion()).not.toEqual([]);
  for (const { name } of inOldRegion()) google.resources.delete(name);
  google.hasOutage = true;

  // The canned Google has two regions, and a test cannot answer init's question.
  const prepare = newStack
    .replace(/^NEW_REGION=.*/m, "NEW_REGION=europe-west1")
    .replace(" init ", " init --yes ");
  const showArguments = `npx() { printf 'typed: %s\\n' "\${@:4}"; }`;
  const output = await laptop.must(
    ["source Pulumi.prod.env", prepare, listBackups, showArguments, restoreBackup].join("\n"),
  );

  expect(inOldRegion()).toEqual([]);
  expect(output).toMatch(/^SAVED .*\n.* gs:\/\/my-etcd-backups\/\S+\.db$/m);
  const now = settingsOf("prod2");
  expect(now).toMatchObject({ region: "europe-west1", etcdVersion: old.etcdVersion, backupBucket: "" });
  expect(output).not.toContain("Backups:");
  expect([old.serviceAccountEmail, now.serviceAccountEmail]).toEqual([CONTROLLERS, ""]);
  for (const [index, { name, ip, zone }] of controllersOf(now).entries()) {
    expect(zone).toMatch(/^europe-west1-/);
    expect(name).not.toBe(controllersOf(old)[index]?.name);
    expect(ip).not.toBe(controllersOf(old)[index]?.ip);
  }
  const [options, [source]] = restore.parse(
    [...output.matchAll(/^typed: (.*)$/gm)].map(([, word = ""]) => word),
  );
  expect([options.stack, parseBackup(String(source))]).toEqual(["prod2", expect.anything()]);

  const values = {
    NEW_BUCKET: "my-new-backups",
    BACKUP_PROJECT: "my-backup-project",
    BACKUP_REGION: "us-east1",
  };
  const backUp = filledIn(manualBlock("back-up-new-stack"), values).replace(" init ", " init --yes ");
  const restored = "STACK=prod2\nsource Pulumi.prod2.env\npulumi up --stack prod2";
  expect(nextCommands(await laptop.must(`${restored}\n${backUp}`)).slice(-3)).toEqual([
    "pulumi config set --stack prod2 etcd-on-gce:backupBucket my-new-backups",
    "pulumi up --stack prod2",
    "npx --no etcd-on-gce backup --stack prod2",
  ]);

  const policies = () =>
    monitoringOf(google, world.project.id).alertPolicies.filter(({ displayName }) =>
      displayName.startsWith("prod2"),
    );
  const alert = filledIn(manualBlock("alert-on-new-stack"), { ON_CALL: memberOf(YOU) }).replace(
    " init ",
    " init --yes ",
  );
  const next = nextCommands(await laptop.must(`STACK=prod2\nsource Pulumi.prod2.env\n${alert}`));
  expect(policies()).toEqual([]);
  await laptop.must(`source Pulumi.prod2.env\n${next.join("\n")} --yes`);
  expect([policies().length, monitoringOf(google, world.project.id).alertPolicies.length]).toEqual([3, 6]);
});
