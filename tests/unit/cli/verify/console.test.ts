import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { type Changes, readerOf, resource, STATE } from "./computeResources.ts";
import { verified } from "./verified.ts";

const POLICY = "Constraint constraints/compute.disableInstanceDataAccessApis violated for project p.";
const CHECK = "whether the VMs' consoles can be read";

/** What `verify` reports if Google answers a request for a console with this error. */
async function verifiedWith(error: string | undefined, changes: Changes = {}, state = STATE) {
  const asked: string[] = [];
  const cloud = await checkCloud(state, async (path) => {
    if (!path.endsWith("/serialPort")) return readerOf(changes)(path);
    asked.push(path);
    if (error) throw new Error(error);
    return { contents: "a line that anyone could have written" };
  });
  return { ...verified({ cloud }), asked };
}

test("a console that can be read is not mentioned", async () => {
  const { asked, findings, unchecked, text } = await verifiedWith(undefined);
  expect(asked).toEqual(["projects/p/zones/us-west1-b/instances/controller-1/serialPort"]);
  expect([findings, unchecked]).toEqual([[], {}]);
  expect(text).not.toContain("anyone could have written");
});

test("the organisation policy that forbids reading consoles fails verify", async () => {
  const { findings, hasDrift, text } = await verifiedWith(POLICY);
  expect([findings.map(({ id }) => id), hasDrift]).toEqual([["console-forbidden"], true]);
  expect(text).toMatch(/a new VM cannot get its host key.*exception.*disableInstanceDataAccessApis/s);
});

test.each([
  ["this login's roles", "Required 'compute.instances.getSerialPortOutput' permission for 'projects/p'"],
  ["a rate limit", "Rate Limit Exceeded"],
  ["a VM that has just stopped", "The resource 'projects/p' is not ready"],
  ["an unknown reason", "Precondition check failed."],
])("a refusal because of %s is shown, and is not drift", async (_, error) => {
  const { findings, unchecked } = await verifiedWith(error);
  expect([findings, unchecked]).toEqual([[], { [CHECK]: error }]);
});

test.each<[string, Changes]>([
  ["stopped", { vm: { status: "TERMINATED" } }],
  ["deleted", { vm: null }],
])("a VM that is %s has no console to check", async (_, changes) => {
  const { asked, unchecked } = await verifiedWith(POLICY, changes);
  expect([asked, unchecked]).toEqual([[], { [CHECK]: "no VM is running" }]);
});

test("a VM that is gone does not hide the policy while another is running", async () => {
  const selfLink = "projects/p/zones/us-west1-a/instances/controller-0";
  const gone = resource("gcp:compute:Instance", "controller-0", {}, { selfLink });
  const { findings } = await verifiedWith(POLICY, {}, [gone, ...STATE]);
  expect(findings.map(({ id }) => id)).toContain("console-forbidden");
});
