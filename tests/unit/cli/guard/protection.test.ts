import { TYPES } from "../../../../cli/guard/changes.ts";
import { judgePreview } from "../../../../cli/guard/judge.ts";
import { renderMarkdown } from "../../../../cli/guard/markdown.ts";
import { preview, stack, step } from "./steps.ts";

// tests/e2e/prodStack.test.ts gets these previews from the real engine.

const vm = (op: string, deletionProtection: boolean, state = {}) =>
  step(op, "vm", "controller-2", { outputs: { deletionProtection }, ...state });
const { urn } = step("delete", "disk", "controller-2-data");
const errorOnDisk = (message: string) => ({ severity: "error", urn, message: `error: ${message} hunter2\n` });
const WAY_OUT = "(https://example.com/docs/operate/replace-member.md#deletion-protection)";

function judge(...parts: Parameters<typeof preview>) {
  const report = judgePreview(preview(...parts));
  return { ...report, comment: renderMarkdown(report, (page) => `https://example.com/${page}`) };
}

test.each(["replace", "delete"])(
  "a preview that would %s a protected VM is unsafe, although it succeeds",
  (op) => {
    const { exitCode, comment } = judge([stack(), vm(op, true)]);
    expect(exitCode).toBe(1);
    expect(comment).toMatch(/\*\*Unsafe: deletion protection.*deletionProtection protects: controller-2\./s);
    expect(comment).toContain(WAY_OUT);
  },
);

test.each([
  `unable to replace resource "${urn}"\nas it is currently marked for protection.`,
  `Preview failed: resource "${urn}" cannot be deleted\nbecause it is protected.`,
])("a preview that fails on a protected resource is explained without the error's text", (message) => {
  const report = judge([stack()], errorOnDisk(message));
  expect(report.exitCode).toBe(2);
  expect(report.comment).toMatch(
    /\*\*Incomplete: deletion protection.*deletionProtection protects: controller-2-data\./s,
  );
  expect(report.comment).toContain(WAY_OUT);
  expect(JSON.stringify(report)).not.toContain("hunter2");
});

test("the protected resource is named, not the one whose replacement would delete it", () => {
  const message = `unable to replace resource "${vm("same", true).urn}" as part of replacing "${urn}" as it is currently marked for protection.`;
  expect(judge([stack()], errorOnDisk(message)).protectedResources).toEqual([vm("same", true).urn]);
});

test.each([
  ["beside", ""],
  ["under", "etcd-on-gce:index:EtcdCluster$"],
  ["under a VM of", `${TYPES.cluster}$${TYPES.controller}$${TYPES.vm}$`],
])("the user's own protected VM %s the cluster is not blamed on the setting", (_where, parent) => {
  const own = `urn:pulumi:dev::own::${parent}gcp:compute/instance:Instance::ingress-controller-1`;
  const message = `resource "${own}" cannot be deleted\nbecause it is protected.`;
  const { comment } = judge([stack()], { severity: "error", urn: own, message });
  expect(comment).toContain("that your program protects: ingress-controller-1.");
  expect(comment).not.toContain("deletionProtection");
});

test.each([
  ["cluster.vms[0]", TYPES.controller],
  ["cluster.vms[0].instance", `${TYPES.controller}$${TYPES.vm}`],
])("the user's own disk under %s gets advice for its own and for inherited protection", (_parent, types) => {
  const own = `urn:pulumi:dev::own::${TYPES.cluster}$${types}$${TYPES.disk}::controller-0-logs`;
  const message = `resource "${own}" cannot be deleted\nbecause it is protected.`;
  const { comment } = judge([stack()], { severity: "error", urn: own, message });
  expect(comment).toContain("that your program protects: controller-0-logs.");
  expect(comment).toContain("protect: false");
});

test("removing a protected cluster is refused as such, although the preview stops at its first resource", () => {
  const removal = step("delete", "stash", "etcd-protection", { old: { input: true } });
  const message = `resource "${removal.urn}" cannot be deleted\nbecause it is protected.`;
  const { exitCode, refused, comment } = judge([stack(), removal], { severity: "error", message });
  expect([exitCode, refused]).toMatchObject([1, [{ rule: "cluster-destroyed", subject: "dev" }]]);
  expect(comment).toContain("deletionProtection protects: etcd-protection.");
  expect(comment).not.toContain("your program protects");
});

test("protected resources are sorted, whatever the order of the engine's steps", () => {
  const steps = ["controller-3", "controller-4"].map((name) =>
    step("delete", "vm", name, { outputs: { deletionProtection: true } }),
  );
  const sorted = steps.map(({ urn }) => urn);
  expect(judge([stack(), ...steps.reverse()]).protectedResources).toEqual(sorted);
});

test("a tainted VM is not blamed on a change that could be left out", () => {
  const { comment } = judge([stack(), vm("replace", true, { taint: true })]);
  expect(comment).toMatch(/tainted.*: controller-2\..*`pulumi state untaint --all`/s);
  expect(comment).not.toContain("without this change");
});

test("another error is not blamed on the protection", () => {
  expect(judge([stack()], errorOnDisk("Error 403")).comment).not.toContain("deletionProtection");
});

test.each([
  ["is only updated", [vm("update", true)]],
  ["is not protected", [vm("replace", false)]],
  ["was unprotected by hand, as a refresh has found", [vm("update", true), vm("replace", false)]],
  ["is gone, as a refresh has found", [vm("delete", true), vm("create", true)]],
  ["leaves, and is already gone", [step("refresh", "vm", "controller-0"), vm("delete", true)]],
  ["only leaves the state", [vm("delete", true, { retainOnDelete: true })]],
])("a VM that %s is safe", (_what, steps) => {
  expect(judge([stack(), ...steps]).verdict).toBe("safe");
});
