import { Cluster } from "../e2e/harness/cluster";
import { Lab, UP } from "../e2e/harness/lab";
import { lastingParts } from "../e2e/harness/lasting";
import { programOf, sumOf } from "../e2e/harness/releasedProgram";

/** The release that ordered VM changes with a gate Command, run IDs and recorded dependencies. */
const RELEASED = "b4a7ead12a82434ce3b044875e1ec4b4204ac279";

const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  const program = programOf(RELEASED, lab);
  await lab.set(sumOf("3.4.10"));
  await lab.must(...UP, "-C", program);
  // After a VM change, that release's state has the most resources that the current program no longer declares.
  await lab.set({ machineType: "e2-standard-4" });
  await lab.must(...UP, "-C", program);
});
afterAll(() => lab.down());

test("one up takes over the cluster without a restart, and the next changes nothing", async () => {
  const before = await lastingParts(lab);
  expect(await lab.mustUp()).toContain("etcd-vm-gate deleted");
  expect(await lastingParts(lab)).toEqual(before);
  await cluster.expectAsDeclared();
  await lab.mustUp({}, "--expect-no-changes");
});
