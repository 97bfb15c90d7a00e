import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Call } from "../../cannedGoogle/apis/call.ts";
import { BackupWorld, CONTROLLERS } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";

// The controllers' account that `init` creates for a new stack with backups.

const world = new BackupWorld("quick");
const writes = (email: string) => `roles/storage.objectCreator ${memberOf(email)}`;
const exists = (email: string) => world.google.resources.has(accountName(email));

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

test("a program that does not read the stack's file creates the account, and the next commands finish the setup", async () => {
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n');
  const output = await world.mustInit();
  expect(output).toContain(`${CONTROLLERS} does not exist yet`);
  expect(exists(CONTROLLERS)).toBe(false);

  await world.laptop.must(`${nextCommands(output).join("\n")} --yes`);
  expect(world.grants()).toContain(writes(CONTROLLERS));
});
