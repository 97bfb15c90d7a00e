import { BACKUP_FLAGS, BackupWorld, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";
import { permissionsMissingFor } from "../../cannedGoogle/documentedPermissions.ts";
import { ADMIN, INIT, PROJECT, YOU } from "../../cannedGoogle/world.ts";

const world = new BackupWorld("quick");
const [GROUP, ZOE] = ["group:oncall@example.com", "zoe@example.com"];
const ON_CALL = `--on-call ${GROUP}`;
const UP = "source Pulumi.dev.env\npulumi up --stack dev";
const LOGIN_ACCOUNT = `etcd-ssh@${PROJECT}.iam.gserviceaccount.com`;
const may = (permission: string, resource: string, account = ZOE) =>
  world.google.allows(memberOf(account), permission, world.google.get(resource));

beforeEach(() => {
  world.google.groups.set(GROUP, [memberOf(ZOE)]);
  world.laptop.editStackFile({ deletionProtection: true });
});

/** Compares a member of the group, who has no other role, with security.md. */
function expectMayRepairAndRestore(): void {
  expect(permissionsMissingFor(world, ZOE, { account: CONTROLLERS, backupBucket: world.setting })).toEqual(
    [],
  );
  expect(may("iam.serviceAccounts.actAs", world.project.name)).toBe(false);
}

test("one run lets the group deploy, log in and restore, besides the person who runs it", async () => {
  const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
  expect(output).not.toMatch(/^ {2}warning/m);
  expect(output).toMatch(
    /full control of the cluster and its backups, without a review.*It will:.*Let group:oncall/s,
  );
  expectMayRepairAndRestore();
  expect(may("storage.objects.get", `buckets/${world.setting}`, YOU)).toBe(true);
  expect(await world.laptop.must(`${INIT} ${ON_CALL}`)).not.toContain("It will");

  world.laptop.logIn(ZOE);
  expect(
    await world.laptop.must(`${UP}\nnpx --no etcd-on-gce backup list --bucket ${world.setting}`),
  ).toContain("-controller-0-");
});

test("the roles are also enough with a backup project and OS Login", async () => {
  await world.laptop.must(`${INIT} ${BACKUP_FLAGS} --os-login ${ON_CALL}`);
  expect(world.setting).toBe("my-etcd-backups");
  expectMayRepairAndRestore();
  expect(may("iam.serviceAccounts.getAccessToken", accountName(LOGIN_ACCOUNT))).toBe(true);
});

test("on a running stack it only grants, and leaves the account and the backups as they are", async () => {
  world.laptop.editStackFile({ backupBucket: "", alerts: false });
  await world.deploy();
  world.laptop.editStackFile({ backupBucket: undefined });
  const file = world.laptop.read("Pulumi.dev.yaml");
  const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
  expect(world.laptop.read("Pulumi.dev.yaml")).toBe(file);
  expect(world.google.changes.filter((change) => !/(setIamPolicy|\/iam)$/.test(change))).toEqual([]);
  expect(nextCommands(output).join("\n")).not.toMatch(/serviceAccountEmail|backupBucket/);
  expectMayRepairAndRestore();
});

test("it prints the grants that it cannot make, and those commands work", async () => {
  await world.prepare(`${INIT} ${BACKUP_FLAGS}\n${UP}`);
  world.google.get("buckets/my-etcd-backups").bindings = [
    { role: "roles/storage.admin", members: [memberOf(ADMIN)] },
  ];
  world.project.bindings = [
    { role: "roles/owner", members: [memberOf(ADMIN)] },
    { role: "roles/editor", members: [memberOf(YOU)] },
    { role: "roles/cloudkms.cryptoKeyEncrypterDecrypter", members: [memberOf(YOU)] },
    { role: "roles/iap.tunnelResourceAccessor", members: [memberOf(YOU)] },
  ];
  const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
  expect(output).toMatch(/warning +On call: group:oncall@example.com needs roles\/compute.admin/);
  await world.askAdmin(output);
  expectMayRepairAndRestore();
});

test("a misspelled group fails at once, with Google's reason", async () => {
  const { exitCode, all } = await world.laptop.type(`${INIT} --on-call group:oncal@example.com`);
  expect([exitCode, all]).toEqual([2, expect.stringContaining("Group oncal@example.com does not exist")]);
  expect(all).not.toContain("Waiting");
});
