import { decide } from "../../../../cli/init/decide/plan.ts";
import { containing } from "./outcome.ts";
import { PROJECT, Scene } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});

const allow = (...allowedValues: string[]) => ({ listPolicy: { allowedValues } });
const FAMILY = "projects/debian-cloud/global/images/family";

test("a policy only warns if the settings are in the program's code, where init cannot see them", async () => {
  scene.readsStackFile = false;
  scene.orgPolicies = { "compute.vmCanIpForward": { listPolicy: { allValues: "DENY" } } };
  expect((await scene.run()).warnings).toEqual(
    containing("Organisation policies: compute.vmCanIpForward", "no call of stackSettings()"),
  );
});

test("a policy that hides the VMs' consoles is refused", async () => {
  scene.orgPolicies = { "compute.disableInstanceDataAccessApis": { booleanPolicy: { enforced: true } } };
  expect((await scene.plan()).problems).toEqual(
    containing("disableInstanceDataAccessApis forbids reading a VM's console"),
  );
});

test("a higher level of flow logs than the policy lists is refused too", async () => {
  scene.orgPolicies = { "compute.requireVpcFlowLogs": allow("ESSENTIAL") };
  expect((await scene.set({ subnetFlowLogs: "light" }).plan()).problems).toEqual(
    containing("set subnetFlowLogs to essential"),
  );
});

test("required flow logs name the lowest level that the policy accepts", async () => {
  scene.orgPolicies = { "compute.requireVpcFlowLogs": allow("COMPREHENSIVE", "LIGHT") };
  expect((await scene.set({ subnetFlowLogs: "essential" }).plan()).problems).toEqual(
    containing("set subnetFlowLogs to light"),
  );
  expect((await scene.set({ subnetFlowLogs: "light" }).plan()).problems).toEqual([]);
});

test("a retention policy only gets a warning on a state bucket with versions", async () => {
  scene.addBucket("ours", PROJECT, { retentionPolicy: {}, versioning: { enabled: true } });
  expect((await scene.run({ bucket: "ours" })).warnings).toEqual(
    containing("State bucket: gs://ours has a retention"),
  );
});

test.each([
  [{}, "debian-13"],
  [{ machineType: "T2A-standard-2" }, "debian-13-arm64"],
  [{ image: `${FAMILY}/debian-12` }, "debian-12"],
])("a new stack with %j gets the image %s", async (settings, family) => {
  await scene.set(settings).run();
  expect(scene.settings.image).toBe(`${FAMILY}/${family}`);
});

test("a running stack without an image gets none, and is not told to set one", async () => {
  expect((await (await scene.deploy()).set({ image: undefined }).run()).text).not.toContain("image");
});

test("the region of a stack that has resources is not changed", async () => {
  await expect(async () => (await scene.deploy()).plan({ region: "europe-west1" })).rejects.toThrow(
    "has resources in us-west1",
  );
});

test("a stack whose state cannot be read is neither taken for a new one, nor called ready once it has been created", async () => {
  await scene.set({ deletionProtection: true, backupBucket: "", alerts: false }).run();
  scene.failures = [[/pulumi stack ls/, "could not list bucket"]];
  const { actions, text } = await scene.set({ backupBucket: undefined, alerts: undefined }).plan();
  expect(text).not.toMatch(/etcd-backups|alert policy/);
  expect(actions).toMatchObject([
    { title: "Create the stack dev", endsRunWith: expect.stringContaining("run init again") },
  ]);
});

test("a decision fails instead of guessing a fact that was not looked up", async () => {
  const [goal, facts] = await scene.observe();
  expect(() => decide(goal, { ...facts, key: undefined })).toThrow("The state's key was not looked up");
});
