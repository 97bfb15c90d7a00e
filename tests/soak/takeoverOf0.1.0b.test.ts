import { Cluster } from "../e2e/harness/cluster";
import { Lab, UP } from "../e2e/harness/lab";
import { lastingParts } from "../e2e/harness/lasting";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram";

/** The release that ordered VM changes with a gate Command, run IDs and recorded dependencies. */
const RELEASED = commitOf("0.1.0b");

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
