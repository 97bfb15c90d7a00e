import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { GitHubScene, TEAM } from "./gitHubScene.ts";
import { accountNamed, BACKUP_FLAGS, PROJECT, Scene } from "./scene.ts";

// A look-up that fails must not pass for "there is none". ../initOwnBackend.test.ts has the search for the stack.

const DENIED = "PERMISSION_DENIED: The caller lacks a permission";
const DISABLED =
  "see https://console.developers.google.com/apis/api/monitoring.googleapis.com/overview?project=999";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: true });
});

async function problemsWithout(lookUp: RegExp, flags: Partial<Flags> = {}, error = DENIED) {
  expect((await scene.plan(flags)).problems).toEqual([]);
  scene.failures = [[lookUp, error]];
  return (await scene.plan(flags)).problems.join("\n");
}

test.each([
  [/keys describe/, "KMS key"],
  [/keyrings list/, "KMS key"],
  [/buckets (describe|list)/, "State bucket"],
])("a new stack stops if %s is denied", async (lookUp, check) => {
  expect(await problemsWithout(lookUp)).toContain(`${check}: `);
});

test("--os-login stops if nothing shows whether its account exists", async () => {
  await scene.deploy();
  expect(await problemsWithout(/service-accounts/, { osLogin: true })).toContain(`OS Login: ${DENIED}`);
});

test("an API that is disabled in another project does not show that this one has no alert policies", async () => {
  expect(await problemsWithout(/monitoring/, {}, DISABLED)).toContain("disabled in the project 999");
});

test.each([
  [`${PROJECT}-pulumi`, {}],
  [BACKUP_FLAGS.backupBucket, BACKUP_FLAGS],
])("the stack's bucket %s is not created again if it might still be recovered", async (bucket, flags) => {
  await scene.deploy(BACKUP_FLAGS);
  delete scene.buckets[bucket];
  expect(await problemsWithout(/deleted buckets/, flags)).toContain(
    `whether gs://${bucket} was deleted recently`,
  );
});

test("a new stack stops if nothing shows whether the controllers' account has to be created", async () => {
  scene.set({ backupBucket: "" });
  expect(await problemsWithout(/service-accounts list/)).toContain(`The controllers' account: ${DENIED}`);
});

test("a second stack with the same namePrefix does not count on the first one's account being gone", async () => {
  await scene.deploy();
  scene.switchTo("staging", { deletionProtection: false }).failures = [[/service-accounts list/, DENIED]];
  expect((await scene.plan()).problems.join()).toContain(`The controllers' account: ${DENIED}`);
});

test("a stack that the workflows deploy lets etcd-up log in, even if the accounts cannot be listed", async () => {
  const deployed = await new GitHubScene().protect([TEAM]).setUp();
  const login = accountNamed("etcd-ssh");
  deployed.accounts.push({ email: login });
  Object.assign(deployed, { hasGitHubFlag: false, failures: [[/service-accounts list/, DENIED]] });
  await deployed.run({ osLogin: true });
  expect(deployed.grantsOn(onServiceAccount(login, PROJECT)).join()).toContain("serviceAccount:etcd-up@");
});
