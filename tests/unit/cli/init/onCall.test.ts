import { onBucket, onProject, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { rolesOf, scopeOfCluster } from "../../../../cli/preflight/roles.ts";
import { type Holder, type Place, ROLES, type RoleRow } from "../../../../cli/preflight/roleTable.ts";
import { requireValidSettings } from "../../../../cli/preflight/stackFile.ts";
import { accountNamed, BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene, writes, YOU_ADMINISTER } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: true });
});

const [GROUP, ZOE] = ["group:oncall@example.com", "user:zoe@example.com"];
const ON_CALL = { onCall: [GROUP] };
const VMS = onServiceAccount(CONTROLLERS, PROJECT);
const onBackups = () => scene.grantsOn(onBucket(String(scene.settings.backupBucket)));

/** Every role that the table has for the people on call in this stack. */
function expectEveryRole(): void {
  const settings = requireValidSettings(scene.settings);
  const key = scene.secretsProvider?.replace("gcpkms://", "");
  const scope = {
    ...scopeOfCluster(PROJECT, settings),
    stateBucket: `${PROJECT}-pulumi`,
    key,
    backupBucket: settings.backupBucket,
  };
  const roles = rolesOf("onCall", scope);
  expect(roles.length).toBeGreaterThan(6);
  expect(roles.filter(({ on, role }) => !scene.grantsOn(on).includes(`${role} ${GROUP}`))).toEqual([]);
  expect(scene.grantsOn(onProject(PROJECT))).not.toContain(`roles/iam.serviceAccountUser ${GROUP}`);
}

test.each<Place>([
  "project",
  "stateBucket",
  "key",
  "backupBucket",
  "vmAccount",
  "loginAccount",
  "sharedSubnet",
  "hostProject",
])("a new row in the table, on the %s, is granted to a new stack and to a running one", async (on) => {
  const flags = { ...ON_CALL, osLogin: true };
  const stacks = [new Scene(), scene].map((one) =>
    one.set({ deletionProtection: true, subnetwork: "projects/my-host/regions/us-west1/subnetworks/etcd" }),
  );
  await scene.deploy(flags);
  const row = { role: "roles/new", on, why: "do more" };
  jest.replaceProperty(ROLES as Record<Holder, readonly RoleRow[]>, "onCall", [...ROLES.onCall, row]);
  for (scene of stacks) {
    await scene.run(flags);
    expectEveryRole();
    expect(JSON.stringify(scene.policies)).toContain("roles/new");
  }
});
afterEach(() => void jest.restoreAllMocks());

test.each<Place>(["stateBucket", "key", "vmAccount"])(
  "a new row for alerts is granted on the %s that the same run creates",
  async (on) => {
    const row: RoleRow = { role: "roles/new", on, why: "do more", when: "alerts" };
    jest.replaceProperty(ROLES as Record<Holder, readonly RoleRow[]>, "onCall", [...ROLES.onCall, row]);
    await scene.run(ON_CALL);
    expectEveryRole();
  },
);

test("--os-login does not create its account again if the project's accounts cannot be listed", async () => {
  await scene.deploy({ osLogin: true });
  scene.failures = [[/service-accounts list/, "PERMISSION_DENIED"]];
  const { commands } = await scene.plan({ ...ON_CALL, osLogin: true });
  expect(commands.join("\n")).not.toContain("service-accounts create");
  expect(commands.join("\n")).toMatch(/add-iam-policy-binding etcd-ssh@.*group:oncall/);
});

test("with --backup-admin, both can restore", async () => {
  await scene.run({ ...ON_CALL, backupAdmin: "user:ann@example.com" });
  expectEveryRole();
  expect(onBackups()).toContain("roles/storage.admin user:ann@example.com");
});

test.each([
  [[ON_CALL, BACKUP_FLAGS, { osLogin: true }]],
  [[{ osLogin: true }, ON_CALL, BACKUP_FLAGS]],
  [[BACKUP_FLAGS, { osLogin: true }, ON_CALL]],
])("the flags can come in any order: %j", async (runs) => {
  for (const flags of runs) await scene.run(flags);
  expect(scene.settings).toMatchObject({
    backupBucket: "my-etcd-backups",
    osLoginServiceAccount: accountNamed("etcd-ssh"),
  });
  expectEveryRole();
});

test("the group gets a default bucket that comes later", async () => {
  await scene.set({ backupBucket: "" }).run(ON_CALL);
  await scene.set({ backupBucket: undefined }).run();
  expect(onBackups()).toContain(`roles/storage.admin ${GROUP}`);
});

test.each([{}, { backupAdmin: "user:ann@example.com" }])(
  "someone who only deploys does not get the next bucket: %j",
  async (flags) => {
    await scene.run(flags);
    scene.grant(onProject(PROJECT), ZOE, "roles/compute.admin");
    scene.grant(VMS, ZOE, "roles/iam.serviceAccountUser");
    await scene.run(BACKUP_FLAGS);
    expect(onBackups()).toEqual([YOU_ADMINISTER, writes(CONTROLLERS)]);
  },
);

test("a new stack without backups gets its account from init, so that the group can act as it", async () => {
  await scene.set({ backupBucket: "" }).run(ON_CALL);
  expect(scene.settings).toMatchObject({ backupBucket: "", serviceAccountEmail: CONTROLLERS });
  expectEveryRole();
});

test("for a program that does not read the stack's file, it does not guess the account or the bucket", async () => {
  scene.set({ deletionProtection: undefined }).readsStackFile = false;
  scene.accounts.push({ email: CONTROLLERS });
  expect((await scene.run(ON_CALL)).text).toMatch(
    /add-iam-policy-binding EMAIL .*serviceAccountUser.*add-iam-policy-binding gs:..BUCKET/s,
  );
  expect(scene.grantsOn(VMS)).toEqual([]);
});

test.each(["oncall@example.com", "allUsers", "domain:example.com", "group:a@b.com,group:c@d.com"])(
  "--on-call %s is refused",
  async (onCall) =>
    await expect(() => scene.plan({ onCall: [onCall] })).rejects.toThrow("write group:EMAIL or user:EMAIL"),
);
