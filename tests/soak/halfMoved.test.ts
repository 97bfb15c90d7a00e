import { Cluster } from "../e2e/harness/cluster.ts";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram.ts";

/** A release that starts to move an existing cluster to another network, and cannot finish. */
const RELEASED = commitOf("0.1.0a");

const lab = new Lab();
const cluster = new Cluster(lab);
let program: string;
let members: Record<string, string>;

beforeAll(async () => {
  await lab.boot();
  program = programOf(RELEASED, lab);
  await lab.set(sumOf("3.4.10"));
  await lab.must(...UP, "-C", program);
  await lab.must("etcdctl", "put", "written", "before");
  members = await cluster.memberIds();
});
afterAll(() => lab.down());

test.each([
  ["networkName", "other-net", "kubernetes-the-hard-way"],
  ["subnetCidr", "10.241.0.0/24", "10.240.0.0/24"],
])("a half-finished change of %s is rolled back as the refusal describes", async (name, now, was) => {
  lab.allowsOverlappingStops("the old release deletes every VM in order to replace the subnet");
  // The lab has no route to the new range, so the old release must soon give up on SSH.
  await lab.set({ [name]: now, sshDialErrorLimit: "1" });
  const begun = await lab.run(...UP, "-C", program);
  expect(begun.status).not.toBe(0);
  expect(await lab.upRefused()).toMatch(new RegExp(`${name}: got "${now}"; set it back to `));
  await lab.unset("sshDialErrorLimit");
  await lab.set({ [name]: was });
  await lab.must(...UP, "-C", program);
  const stopsByOldRelease = lab.stops();
  await lab.mustUp();
  expect(lab.stops()).toEqual(stopsByOldRelease);
  await cluster.expectMembers(3);
  expect(await cluster.memberIds()).toEqual(members);
  expect((await lab.must("etcdctl", "get", "written", "--print-value-only")).stdout.trim()).toBe("before");
  await lab.mustUp({}, "--expect-no-changes");
});
