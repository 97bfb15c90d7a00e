import { unreadable } from "../../../../cli/preflight/fact.ts";
import { containing } from "./outcome.ts";
import { PROJECT, Scene } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});

const allow = (...allowedValues: string[]) => ({ listPolicy: { allowedValues } });
const FAMILY = "projects/debian-cloud/global/images/family";

test("a policy only warns if the settings are in the program's code, where init cannot see them", () => {
  scene.readsStackFile = false;
  scene.orgPolicies = { "compute.vmCanIpForward": { listPolicy: { allValues: "DENY" } } };
  expect(scene.run().warnings).toEqual(
    containing("Organisation policies: compute.vmCanIpForward", "no call of stackSettings()"),
  );
});

test("a policy that hides the VMs' consoles is refused", () => {
  scene.orgPolicies = { "compute.disableInstanceDataAccessApis": { booleanPolicy: { enforced: true } } };
  expect(scene.plan().problems).toEqual(
    containing("disableInstanceDataAccessApis forbids reading a VM's console"),
  );
});

test("a higher level of flow logs than the policy lists is refused too", () => {
  scene.orgPolicies = { "compute.requireVpcFlowLogs": allow("ESSENTIAL") };
  expect(scene.set({ subnetFlowLogs: "light" }).plan().problems).toEqual(
    containing("set subnetFlowLogs to essential"),
  );
});

test("required flow logs name the lowest level that the policy accepts", () => {
  scene.orgPolicies = { "compute.requireVpcFlowLogs": allow("COMPREHENSIVE", "LIGHT") };
  expect(scene.set({ subnetFlowLogs: "essential" }).plan().problems).toEqual(
    containing("set subnetFlowLogs to light"),
  );
  expect(scene.set({ subnetFlowLogs: "light" }).plan().problems).toEqual([]);
});

test("a retention policy only gets a warning on a state bucket with versions", () => {
  scene.addBucket("ours", PROJECT, { retentionPolicy: {}, versioning: { enabled: true } });
  expect(scene.run({ bucket: "ours" }).warnings).toEqual(
    containing("State bucket: gs://ours has a retention"),
  );
});

test.each([
  [{}, "debian-13"],
  [{ machineType: "T2A-standard-2" }, "debian-13-arm64"],
  [{ image: `${FAMILY}/debian-12` }, "debian-12"],
])("a new stack with %j gets the image %s", (settings, family) => {
  scene.set(settings).run();
  expect(scene.settings.image).toBe(`${FAMILY}/${family}`);
});

test("a running stack without an image gets none, and is not told to set one", () => {
  expect(scene.deploy().set({ image: undefined }).run().text).not.toContain("image");
});

test("the region of a stack that has resources is not changed", () => {
  expect(() => scene.deploy().plan({ region: "europe-west1" })).toThrow("has resources in us-west1");
});

test("a stack whose state cannot be read is neither taken for a new one, nor called ready once it has been created", () => {
  scene.set({ deletionProtection: true, backupBucket: "", alerts: false }).run();
  scene.facts.stack = unreadable("could not list bucket");
  const { actions, text } = scene.set({ backupBucket: undefined, alerts: undefined }).plan();
  expect(text).not.toMatch(/etcd-backups|alert policy/);
  expect(actions).toMatchObject([
    { title: "Create the stack dev", endsRunWith: expect.stringContaining("run init again") },
  ]);
});

test("a decision fails instead of guessing a fact that was not looked up", () => {
  scene.facts.key = undefined;
  expect(() => scene.plan()).toThrow("The state's key was not looked up");
});
