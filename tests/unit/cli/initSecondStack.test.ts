import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { INIT, PROJECT, World } from "../../cannedGoogle/world.ts";

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());

const world = new World("quick");
const SECOND = `${INIT} --stack staging`;
const BUCKET = `gs://${PROJECT}-pulumi`;
const write = (name: string, text: string) => writeFileSync(join(world.laptop.fork, name), text);
const resetFiles = () => {
  write("Pulumi.staging.yaml", "config:\n  etcd-on-gce:deletionProtection: false\n");
  write("Pulumi.staging.env", "");
};

beforeEach(async () => {
  world.logIn(["roles/owner"]);
  await world.laptop.must(INIT);
  resetFiles();
});

test("a second stack gets its own bucket and key, even if the first one's bucket has been deleted", async () => {
  world.google.resources.delete(`buckets/${PROJECT}-pulumi`);
  await world.laptop.must(SECOND);
  expect(world.laptop.read("Pulumi.staging.env")).toContain(`${BUCKET}-staging\n`);
  expect(world.laptop.read("Pulumi.staging.yaml")).toContain("cryptoKeys/etcd-staging\n");
});

test("a checkout with stale files finds the second stack in the default bucket", async () => {
  await world.laptop.must(`${SECOND} --bucket ${BUCKET}`);
  resetFiles();
  expect(await world.laptop.must(SECOND)).not.toContain("Create the");
});
