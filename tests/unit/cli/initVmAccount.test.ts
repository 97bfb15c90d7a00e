import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Call } from "../../cannedGoogle/apis/call.ts";
import { BackupWorld, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, PROJECT } from "../../cannedGoogle/world.ts";

// The controllers' account that `init` creates for a new stack with backups.

const world = new BackupWorld("quick");
const writes = (email: string) => `roles/storage.objectCreator ${memberOf(email)}`;
const exists = (email: string) => world.google.resources.has(accountName(email));

test("it has the name that the program would give it", async () => {
  world.laptop.editStackFile({ namePrefix: "blue" });
  await world.mustInit();
  expect([world.account, exists(`blue-${CONTROLLERS}`)]).toEqual([`blue-${CONTROLLERS}`, true]);
  expect(world.grants()).toContain(writes(`blue-${CONTROLLERS}`));
});

test("a rerun reuses the account of a run that was killed", async () => {
  await world.laptop.must(
    (await world.planned()).find((command) => command.includes("service-accounts create")) ?? "false",
  );
  await world.mustInit();
  expect(world.account).toBe(CONTROLLERS);
  expect(world.grants()).toContain(writes(CONTROLLERS));
});

test("init waits for the IAM API that it has enabled, and then creates it", async () => {
  world.project.apis.delete("iam");
  const requireApi = Call.prototype.requireApi;
  let refusals = 3;
  const slowApi = jest.spyOn(Call.prototype, "requireApi").mockImplementation(function (this: Call, api, id) {
    const { apis } = this.cloud.project(id);
    const isLate = api === "iam" && apis.has(api) && refusals-- > 0;
    if (isLate) apis.delete(api);
    try {
      return requireApi.call(this, api, id);
    } finally {
      if (isLate) apis.add(api);
    }
  });
  await world.mustInit().finally(() => slowApi.mockRestore());
  expect(world.account).toBe(CONTROLLERS);
  expect(world.grants()).toContain(writes(CONTROLLERS));
});

test("an account of that name that init did not create is not put in the settings", async () => {
  world.addAccount(CONTROLLERS);
  await world.mustInit();
  expect(world.account).toBeUndefined();
});

test("without backups, the program creates the account", async () => {
  await world.laptop.must(INIT);
  expect([world.account, exists(CONTROLLERS)]).toEqual([undefined, false]);
});

test("a stack with resources is left to create its own account", async () => {
  await world.deploy();
  world.google.resources.delete(accountName(CONTROLLERS));
  await world.mustInit();
  expect([world.account, exists(CONTROLLERS)]).toEqual([undefined, false]);
});

test("an encrypted serviceAccountEmail is kept", async () => {
  await world.laptop.must(INIT);
  world.laptop.editStackFile({ serviceAccountEmail: { secure: "v1:AAAA" } });
  await world.mustInit();
  expect([world.account, exists(CONTROLLERS)]).toEqual([{ secure: "v1:AAAA" }, false]);
});

test("a program that does not read the stack's file creates the account, and the next commands finish the setup", async () => {
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n');
  const output = await world.mustInit();
  expect(output).toContain(`${CONTROLLERS} does not exist yet`);
  expect(exists(CONTROLLERS)).toBe(false);

  await world.laptop.must(`${nextCommands(output).join("\n")} --yes`);
  expect(world.grants()).toContain(writes(CONTROLLERS));
});

test.each([
  ["in the same run", ["--os-login"]],
  ["in a later run", ["", "--os-login"]],
])("with --os-login %s, the login account may act as it", async (_, [first, second]) => {
  await world.mustInit(first);
  if (second) await world.laptop.must(`source Pulumi.dev.env\npulumi up --stack dev\n${INIT} ${second}`);
  const login = memberOf(`etcd-ssh@${PROJECT}.iam.gserviceaccount.com`);
  expect(world.google.get(accountName(CONTROLLERS)).bindings).toEqual([
    { role: "roles/iam.serviceAccountUser", members: [login] },
  ]);
  expect(await world.planned("--os-login")).toEqual([]);
});

test("a copy of the stack's file may not run another cluster as that account", async () => {
  await world.mustInit();
  await world.laptop.must(
    "grep -vE 'secretsprovider|backupBucket' Pulumi.dev.yaml >Pulumi.copy.yaml\necho '  etcd-on-gce:namePrefix: copy' >>Pulumi.copy.yaml",
  );
  const { exitCode, all } = await world.laptop.type(`${INIT} --stack copy`);
  expect([exitCode, all]).toEqual([
    1,
    expect.stringContaining("remove serviceAccountEmail from Pulumi.copy.yaml"),
  ]);

  await world.laptop.must(
    `grep -v serviceAccountEmail Pulumi.copy.yaml >copy\nmv copy Pulumi.copy.yaml\n${INIT} --stack copy`,
  );
});

test("after a late change of namePrefix, the advice leads to an account that may add backups", async () => {
  await world.mustInit();
  world.laptop.editStackFile({ namePrefix: "blue" });
  expect((await world.laptop.type(INIT)).all).toMatch(/remove serviceAccountEmail .* with --backup-bucket/);

  world.laptop.editStackFile({ serviceAccountEmail: undefined });
  await world.followAdvice((await world.init()).all);
  await world.mustInit();
  expect(world.grants()).toContain(writes(`blue-${CONTROLLERS}`));
});
