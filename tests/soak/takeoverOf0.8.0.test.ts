import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BACKUP_RECORDS, HOSTS, Takeover } from "../e2e/harness/takeover.ts";

// Format fe73b562 has the resource etcd-protection and the outputs that `recover` writes. It is the last without
// the file backup-account.

const RECOVERED = "controller-1";

const takeover = new Takeover("0.8.0");
const { lab } = takeover;
const backupAccounts = () => takeover.onEachHost(`${BACKUP_RECORDS}/backup-account`);

beforeAll(() => takeover.createWithBackups({ deletionProtection: "true" }));
afterAll(() => lab.down());

/** Edits the state to look as if Pulumi had been killed while it created this VM. */
async function makePendingCreate(name: string): Promise<void> {
  const state = JSON.parse((await lab.quietly("pulumi", "stack", "export")).stdout);
  const { deployment } = state;
  const vm = deployment.resources.find(({ urn }: { urn: string }) => urn.endsWith(`:Instance::${name}`));
  const withoutVm = (urns?: string[]) => urns?.filter((urn) => urn !== vm.urn);
  deployment.resources = deployment.resources.filter((resource: unknown) => resource !== vm);
  for (const resource of deployment.resources) {
    resource.dependencies = withoutVm(resource.dependencies);
    for (const [property, urns] of Object.entries<string[]>(resource.propertyDependencies ?? {}))
      resource.propertyDependencies[property] = withoutVm(urns);
  }
  const { id: _, outputs: __, ...resource } = vm;
  deployment.pending_operations = [{ type: "creating", resource }];
  // `pulumi stack import` drops pending operations, so write the backend's file.
  const file = join(lab.dir, "state/.pulumi/stacks/etcd-on-gce/lab.json");
  const stored = JSON.parse(readFileSync(file, "utf8"));
  stored.checkpoint.latest = deployment;
  writeFileSync(file, JSON.stringify(stored));
}

takeover.testOldRestore();
takeover.testStatus();

test("0.8.0 recovers a VM whose creation was interrupted, and has recorded no account for its backups", async () => {
  await makePendingCreate(RECOVERED);
  expect(await takeover.oldTool("recover")).toContain(RECOVERED);
  expect(await lab.plainState()).toContain("::etcd-protection");
  expect(await backupAccounts()).toEqual(HOSTS.map(() => undefined));
});

takeover.testUp();

test("the takeover has kept etcd-protection, and recorded the account of the backups", async () => {
  expect(takeover.upOutput).not.toMatch(/etcd-protection (created|deleted|replaced)/);
  expect(await backupAccounts()).toContain("etcd-controller@etcd-lab.iam.gserviceaccount.com");
});

takeover.testRestoreAgain();
