import { Cluster } from "../e2e/harness/cluster";
import { Lab, UP } from "../e2e/harness/lab";
import { lastingParts } from "../e2e/harness/lasting";
import { programOf, sumOf } from "../e2e/harness/releasedProgram";

const RELEASED = "9ceef1f774046ebba7d0b7ed7b8a9ef7c8022c93";

const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.set({ ...sumOf("3.5.33"), etcdVersion: "3.5.33", deletionProtection: "true" });
  await lab.must(...UP, "-C", programOf(RELEASED, lab));
});
afterAll(() => lab.down());

test("one up takes over a cluster created by 9ceef1f without a restart, and the next changes nothing", async () => {
  const before = await lastingParts(lab);
  await lab.mustUp();
  expect(await lastingParts(lab)).toEqual(before);
  await cluster.expectAsDeclared();
  await lab.mustUp({}, "--expect-no-changes");
});
