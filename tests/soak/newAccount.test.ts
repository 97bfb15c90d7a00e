import { Backups } from "../e2e/harness/backups.ts";
import { controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { commentOnPreview } from "../e2e/harness/pullRequest.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { savedDataCases } from "./cases/savedData.ts";

// Backups do not stop unnoticed when the VMs get another service account.

const ACCOUNT = "etcd-vms@etcd-lab.iam.gserviceaccount.com";
const lab = new Lab();
const backups = new Backups(lab);
let warning: string;

beforeAll(async () => {
  await backups.boot();
  await lab.api("POST", "../../../../iam/v1/projects/etcd-lab/serviceAccounts", {
    accountId: "etcd-vms",
    serviceAccount: {},
  });
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: "3.4.10" });
});
afterAll(() => lab.down());

test("the preview asks for a second look, and names the grant", async () => {
  expect(backups.objects()).not.toEqual([]);
  await lab.set({ serviceAccountEmail: ACCOUNT });
  const [exitCode, comment] = await commentOnPreview(lab);
  expect([exitCode, comment]).toEqual([0, expect.stringContaining("Take a second look")]);
  expect(comment).toContain("roles/storage.objectCreator");
});

test("the up succeeds, and warns that the new account cannot make a backup", async () => {
  warning = /warning: controller-0: backupBucket: .*/.exec(await lab.mustUp())?.[0] ?? "";
  expect(warning).toMatch(/by the VMs' new service account failed: STORAGE_REFUSED: .* 403 /);
});

test("the grant in that warning makes backups work again", async () => {
  const grant =
    /gcloud storage buckets add-iam-policy-binding .*?gserviceaccount\.com/.exec(warning)?.[0] ?? "";
  expect(grant).toContain(`--role=roles/storage.objectCreator --member=serviceAccount:${ACCOUNT}`);
  await mustType(lab.dir, [grant]);
  expect((await lab.must("tool", "backup", "--on", "controller-0")).stdout).toMatch(/^Saved gs:/);
  await backups.retryFailed(controllers(3));
  expect((await lab.must("verify")).stdout).toMatch(/^backups +ok +ok +ok$/m);
});

test("the next up has no diff", async () => {
  await lab.mustUp({}, "--expect-no-changes");
});

describe("on etcd 3.4", () => savedDataCases(lab, backups));
