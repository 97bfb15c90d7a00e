import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, PROJECT, World, YOU } from "../../cannedGoogle/world.ts";

// `init --from` as a whole. init/copy.test.ts has the decisions about each setting.

jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

const world = new World("quick");
const COPY = `${INIT} --stack staging --from prod`;
const [OLD, NEW] = ["Pulumi.prod.yaml", "Pulumi.staging.yaml"];
const pathOf = (file: string) => join(world.laptop.fork, file);
const configOf = (file: string) => parse(world.laptop.read(file)).config;

beforeEach(() => {
  world.logIn(["roles/owner"]);
  world.enableApis();
});

test("a copy beside prod shares no bucket, key, account or name with it, and a rerun has nothing to do", async () => {
  const { laptop, google } = world;
  await world.prepare(`${INIT} --stack prod`);
  appendFileSync(pathOf("Pulumi.prod.env"), "export TEAM_PROXY=proxy.internal\n");
  const old = laptop.read(OLD).replace("config:\n", "config:\n  team:token: {secure: v1:AAAA}\n");
  writeFileSync(pathOf(OLD), old);
  const output = await laptop.must(COPY);

  expect(configOf(NEW)).toMatchObject({
    "etcd-on-gce:machineType": "n2-standard-4",
    "etcd-on-gce:namePrefix": "staging",
    "etcd-on-gce:backupBucket": `${PROJECT}-staging-etcd-backups`,
    "etcd-on-gce:serviceAccountEmail": `staging-etcd-controller@${PROJECT}.iam.gserviceaccount.com`,
  });
  expect(parse(laptop.read(NEW)).secretsprovider).toMatch(/cryptoKeys\/etcd-staging$/);
  expect(laptop.read("Pulumi.staging.env")).toContain(`gs://${PROJECT}-pulumi-staging`);
  expect([laptop.read(OLD), output]).toEqual([old, expect.stringContaining("also exports TEAM_PROXY.")]);
  expect(nextCommands(output).slice(1)).toEqual([
    "source ./Pulumi.staging.env",
    "pulumi config set --stack staging --secret team:token",
  ]);
  expect(output).toMatch(
    /^- From a backup of prod.* restore .*\n- Empty: `pulumi up --stack staging && .* verify /m,
  );
  expect(output).toContain("before you create the cluster, unless you are recovering from an outage.");

  google.changes.length = 0;
  expect(await laptop.must(COPY)).toContain("is not copied again");
  expect(google.changes).toEqual([]);
});

test.each([
  ["a byte order mark and CRLF", (text: string) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`)],
  ["UTF-16", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
])("a template with %s is copied like a clean one, before even the login is checked", async (_, saved) => {
  const { laptop } = world;
  const clean = laptop.read(OLD);
  writeFileSync(pathOf(OLD), saved(clean));
  const { exitCode, all } = await laptop.type(COPY, "");
  expect([exitCode, all]).toEqual([1, expect.stringContaining(`Only ${NEW} was written.`)]);
  expect(laptop.read(NEW)).toBe(
    `${clean.replace("environment: prod", "environment: staging")}  gcp:project: ${PROJECT}\n`,
  );
});

test("after it has stopped for a subnet in the old region, the same command keeps the edit and goes on", async () => {
  const { laptop, google } = world;
  const subnet = (region: string) => `projects/${PROJECT}/regions/${region}/subnetworks/etcd`;
  google.add(subnet("europe-west1"), world.project);
  appendFileSync(pathOf(OLD), `  etcd-on-gce:subnetwork: ${subnet("us-west1")}\n`);
  const command = `${COPY} --region europe-west1`;
  const { exitCode, all } = await laptop.type(command);
  expect([exitCode, all, google.changes]).toEqual([
    2,
    expect.stringContaining("set it to a subnet in europe-west1"),
    [],
  ]);

  writeFileSync(pathOf(NEW), laptop.read(NEW).replace(subnet("us-west1"), subnet("europe-west1")));
  await laptop.must(command);
  expect(configOf(NEW)).toMatchObject({
    "etcd-on-gce:subnetwork": subnet("europe-west1"),
    "etcd-on-gce:zones": "europe-west1-b,europe-west1-c,europe-west1-d",
  });
});

describe("a copy in another project", () => {
  const OTHER = "my-staging-project";
  const command = `${COPY} --project ${OTHER} --on-call group:staging@example.com`;
  const subnetIn = (project: string) => `projects/${project}/regions/us-west1/subnetworks/etcd`;
  const rolesIn = (project: string) =>
    world.google
      .get(world.google.project(project).name)
      .bindings.filter(({ members }) => members.includes("group:staging@example.com"))
      .map(({ role }) => role);
  function setInProd(name: string, value: string): void {
    if (name === "subnetwork") world.google.add(value, world.google.project(String(value.split("/")[1])));
    appendFileSync(pathOf(OLD), `  gcp:project: ${PROJECT}\n  etcd-on-gce:${name}: ${value}\n`);
  }
  beforeEach(() => {
    for (const project of [OTHER, "my-host-project"].map((id) => world.addProject(id))) {
      world.google.grant(project.name, memberOf(YOU), "roles/owner");
      world.enableApis(project);
    }
  });

  test.each([
    ["subnetwork", subnetIn(PROJECT)],
    ["diskKmsKey", `projects/${PROJECT}/locations/us-west1/keyRings/disks/cryptoKeys/etcd`],
  ])("stops for a %s in the old project, unless it is shared on purpose", async (name, value) => {
    setInProd(name, value);
    const { exitCode, all } = await world.laptop.type(command);
    expect([exitCode, rolesIn(PROJECT), rolesIn(OTHER)]).toEqual([1, [], []]);
    expect(all).toMatch(new RegExp(`PROBLEM .*${name} is in ${PROJECT}.*\\n.*on purpose, add --force`));
    const withoutFrom = command.replace("--from prod", "--bucket staging-state");
    expect((await world.laptop.type(withoutFrom)).all).toContain(`${name} is in ${PROJECT}`);
    await world.laptop.must(`${command} --force`);
    expect(configOf(NEW)[`etcd-on-gce:${name}`]).toBe(value);
  });

  test("keeps a Shared VPC in a third project", async () => {
    setInProd("subnetwork", subnetIn("my-host-project"));
    await world.laptop.must(command);
    expect([rolesIn(PROJECT), rolesIn("my-host-project")]).toEqual([[], ["roles/compute.securityAdmin"]]);
  });
});

test("a dry run writes nothing, and its script sets the copy up", async () => {
  const { laptop, google } = world;
  appendFileSync(pathOf(OLD), "  etcd-on-gce:alerts: false\n  team:motto: it's $(touch ran)\n");
  const { stdout } = await laptop.type(`${COPY} --dry-run`);
  expect([existsSync(pathOf(NEW)), google.changes]).toEqual([false, []]);
  // Unlike init, the script does not wait for IAM to learn of the new account.
  await laptop.must(stdout.replace(/^FILE=/gm, "sleep 1 && FILE="));
  expect([configOf(NEW)["team:motto"], existsSync(pathOf("ran"))]).toEqual(["it's $(touch ran)", false]);
  expect((await laptop.type(`${COPY} --dry-run`)).stdout).toBe("");
});

test("a template is replaced only after confirmation", async () => {
  const { laptop } = world;
  const [command, before] = [`${INIT} --stack dev --from prod`, laptop.read("Pulumi.dev.yaml")];
  expect((await laptop.type(command.replace(" --yes", ""))).all).toContain("nothing was changed");
  expect(laptop.read("Pulumi.dev.yaml")).toBe(before);
  await laptop.must(command);
  expect(configOf("Pulumi.dev.yaml")).toMatchObject({ "etcd-on-gce:machineType": "n2-standard-4" });
});

test.each([
  ["--from prod", "also give --stack"],
  ["--stack staging --from ../prod", "This project has: dev, prod"],
  ["--stack staging --from ''", '--from: got ""'],
])("%s is refused, and writes nothing", async (flags, reason) => {
  const { exitCode, all } = await world.laptop.type(`${INIT} ${flags}`);
  expect([exitCode, all, existsSync(pathOf(NEW))]).toEqual([2, expect.stringContaining(reason), false]);
});
