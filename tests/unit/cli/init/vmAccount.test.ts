import { CREATED_BY_INIT } from "../../../../cli/init/decide/answers/vmAccount.ts";
import { onBucket, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { containing } from "./outcome.ts";
import { accountNamed, BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene, SECRET, writes, YOU } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});

const accounts = () => [scene.settings.serviceAccountEmail, scene.accounts.map(({ email }) => email)];
const grants = () => scene.grantsOn(onBucket(BACKUP_FLAGS.backupBucket));

test("the account has the name that the program would give it", async () => {
  const email = `blue-${CONTROLLERS}`;
  await scene.set({ namePrefix: "blue" }).run(BACKUP_FLAGS);
  expect(accounts()).toEqual([email, [email]]);
  expect(grants()).toContain(writes(email));
});

test("a rerun reuses the account of a run that was killed", async () => {
  scene.accounts.push({ email: CONTROLLERS, description: CREATED_BY_INIT });
  await scene.run(BACKUP_FLAGS);
  expect(accounts()).toEqual([CONTROLLERS, [CONTROLLERS]]);
  expect(grants()).toContain(writes(CONTROLLERS));
});

test("an account of that name that init did not create is not put in the settings", async () => {
  scene.accounts.push({ email: CONTROLLERS });
  await scene.run(BACKUP_FLAGS);
  expect(accounts()).toEqual([undefined, [CONTROLLERS]]);
});

test("without backups, the program creates the account", async () => {
  await scene.run();
  expect(accounts()).toEqual([undefined, []]);
});

test("a stack with resources is left to create its own account", async () => {
  (await scene.deploy()).accounts = [];
  await scene.run(BACKUP_FLAGS);
  expect(accounts()).toEqual([undefined, []]);
});

test("an encrypted serviceAccountEmail is kept", async () => {
  await scene.set({ serviceAccountEmail: SECRET }).run(BACKUP_FLAGS);
  expect(accounts()).toEqual([SECRET, []]);
});

test.each(["the same run", "a later run"])(
  "with --os-login in %s, the login account may act as it",
  async (when) => {
    if (when === "a later run") await scene.deploy(BACKUP_FLAGS);
    await scene.run({ ...(when === "the same run" && BACKUP_FLAGS), osLogin: true });
    expect(scene.grantsOn(onServiceAccount(CONTROLLERS, PROJECT))).toEqual([
      `roles/iam.serviceAccountUser serviceAccount:${accountNamed("etcd-ssh")}`,
    ]);
    expect((await scene.plan({ ...BACKUP_FLAGS, osLogin: true })).actions).toEqual([]);
  },
);

test("a copy of the stack's file may not run another cluster as that account", async () => {
  await scene.run(BACKUP_FLAGS);
  Object.assign(scene, { stack: "copy", resources: undefined }).set({
    backupBucket: undefined,
    namePrefix: "copy",
  });
  expect((await scene.plan()).problems).toEqual(
    containing("remove serviceAccountEmail from Pulumi.copy.yaml"),
  );
  expect((await scene.set({ serviceAccountEmail: undefined }).plan()).problems).toEqual([]);
});

test("after a late change of namePrefix, the advice leads to an account that may add backups", async () => {
  await scene.run(BACKUP_FLAGS);
  expect((await scene.set({ namePrefix: "blue" }).plan()).text).toMatch(
    /remove serviceAccountEmail .* with --backup-bucket/,
  );
  expect((await scene.set({ serviceAccountEmail: undefined }).plan(BACKUP_FLAGS)).text).toMatch(
    /remove-iam-policy-binding .*:etcd-controller@/,
  );
  const bucket = onBucket(BACKUP_FLAGS.backupBucket);
  scene.setPolicy(bucket, { bindings: [{ role: "roles/storage.admin", members: [YOU] }] });
  await scene.run(BACKUP_FLAGS);
  expect(grants()).toContain(writes(`blue-${CONTROLLERS}`));
});
