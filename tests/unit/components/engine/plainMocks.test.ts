import * as pulumi from "@pulumi/pulumi";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime";
import { requireUsableMocks } from "../../../../components/engine/plainMocks";
import { resolveSettings } from "../../../../core/settings";

type Call = pulumi.runtime.Mocks["call"];

/** Checks mocks whose resources have their inputs and these outputs. */
function check(call: Call, outputs: object = {}): Promise<void> {
  const mocks: pulumi.runtime.Mocks = {
    call,
    newResource: ({ name, inputs }) => ({ id: name, state: { ...inputs, ...outputs } }),
  };
  return withOwnRuntime(async () => {
    await pulumi.runtime.setMocks(mocks, "project", "stack", false, "acme");
    requireUsableMocks(resolveSettings({}).settings);
  });
}

test.each<[string, Call]>([
  ["its arguments", ({ inputs }) => inputs],
  ["its arguments and an ID", ({ inputs }) => ({ ...inputs, id: "id" })],
  ["a promise of its arguments", async ({ inputs }) => inputs],
  ["nothing", () => ({})],
])("generic mocks that answer a call with %s are refused", async (_, call) => {
  await expect(check(call)).rejects.toThrow("runWithMocks");
});

test.each<[string, Call]>([
  ["a disk", () => ({ diskEncryptionKeys: [] })],
  ["an error", () => Promise.reject(new Error("disk not found"))],
  ["nothing", () => ({})],
])("mocks that were written for the component may answer with %s", async (_, call) => {
  await expect(check(call, { publicKeyOpenssh: "key" })).resolves.toBeUndefined();
});
