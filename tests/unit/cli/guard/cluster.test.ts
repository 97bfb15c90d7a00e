import { judgePreview } from "../../../../cli/guard/judge.ts";
import type { PreviewStep } from "../../../../cli/guard/preview.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { REMOVES_MEMBERS } from "../../../../core/plan/losses.ts";
import { DISK_REPLACED } from "../../../../core/plan/messages.ts";
import { changes, type Inputs, machines, preview, refusedIn, stack, step } from "./steps.ts";

const all = [0, 1, 2];

const vms = (op: string, now: Inputs, indices: readonly number[]) =>
  indices.map((index) =>
    step(op, "vm", `controller-${index}`, { old: { machineType: "e2-standard-2" }, new: now }),
  );
const movedTo = (parent: string, { urn, ...rest }: PreviewStep): PreviewStep => ({
  ...rest,
  urn: urn.replace("EtcdCluster$", `EtcdCluster$${parent}$`),
});
const KEY = "etcd-pki-ca-1-key";

test.each<[string, PreviewStep[]]>([
  ["nothing", []],
  ["another machine type", vms("update", { machineType: "e2-standard-4" }, all)],
  ["another image", vms("replace", {}, all)],
  ["one VM replaced by hand", vms("replace", {}, [1])],
  ["metadata of every VM", vms("update", { machineType: "e2-standard-2", metadata: {} }, all)],
  ["lost VMs come back", all.map((i) => step("create", "vm", `controller-${i}`))],
  ["data disks grow", all.map((i) => step("update", "disk", `controller-${i}-data`, { new: { size: 100 } }))],
  ["two members more", machines("create", 3, 4)],
  ["two members fewer", machines("delete", 1, 2)],
  [
    "another CA is trusted",
    [step("create", "key", "etcd-pki-ca-2-key"), step("create", "ca", "etcd-pki-ca-2")],
  ],
  ["the old CA goes", [step("delete", "ca", "etcd-pki-ca-1")]],
  [
    "deletion protection is turned off",
    [step("update", "stash", "etcd-protection", { old: { input: true } })],
  ],
  ["the subnet grows", [step("update", "subnet", "etcd-network-subnet")]],
  ["a leftover VM is deleted", [step("delete", "vm", "controller-1", { delete: true })]],
])("safe: %s", (_, steps) => {
  expect(refusedIn(...steps)).toEqual([]);
});

test.each<[string, PreviewStep[], string[]]>([
  [
    "a data disk is replaced",
    [step("replace", "disk", "controller-1-data")],
    ["data-disk-replaced:controller-1"],
  ],
  [
    "a data disk is renamed",
    [step("delete", "disk", "controller-1-data")],
    ["data-disk-deleted:controller-1"],
  ],
  [
    "a leftover data disk is deleted",
    [step("delete", "disk", "controller-1-data", { delete: true })],
    ["data-disk-deleted:controller-1"],
  ],
  [
    "every controller is renamed",
    [...machines("create", 3, 4, 5), ...machines("delete", ...all)],
    all.map((i) => `data-disk-deleted:controller-${i}`),
  ],
  [
    "an address is replaced",
    [step("replace", "address", "controller-1-address")],
    ["address-replaced:controller-1"],
  ],
  ["the network is deleted", [step("delete", "vpc", "etcd-network")], ["network-replaced:etcd-network"]],
  ["the subnet is replaced", [step("replace", "subnet", "s")], ["network-replaced:s"]],
  [
    "the founders' record is renamed",
    [step("delete", "stash", "etcd-founders")],
    ["founders-changed:etcd-founders"],
  ],
  ["or lost", [step("create", "stash", "etcd-founders")], ["founders-changed:etcd-founders"]],
  [
    "a CA's key is replaced",
    [step("replace", "key", KEY), step("replace", "ca", "etcd-pki-ca-1")],
    ["ca-swapped:ca-1"],
  ],
  [
    "a CA's key has another parent",
    [movedTo("x:y:Z", step("create", "key", KEY)), step("delete", "key", KEY)],
    ["ca-swapped:ca-1"],
  ],
  ["the state has lost a CA", [step("create", "ca", "etcd-pki-ca-1")], ["ca-swapped:ca-1"]],
  [
    "one CA is recreated while another is added",
    [
      step("same", "key", "etcd-pki-ca-2-key"),
      step("create", "ca", "etcd-pki-ca-2"),
      step("create", "key", "etcd-pki-ca-3-key"),
    ],
    ["ca-swapped:ca-2"],
  ],
  ["all members go", machines("delete", ...all), ["cluster-destroyed:dev"]],
])("refused: %s", (_, steps, expected) => {
  expect(refusedIn(...steps)).toEqual(expected);
});

describe("the reasons for refusing to delete a data disk and an address without their VM", () => {
  const reasons = (before: PreviewStep, index: number, ...others: PreviewStep[]) => {
    const steps = [before, ...machines("delete", index).slice(0, 2), ...others];
    return judgePreview(preview(steps)).refused.map(({ rule, reason }) => `${rule}: ${reason}`);
  };

  test("claim no data and no peers for a controller that only a failed run has added", () => {
    expect(reasons(stack(), 4, ...machines("delete", 3))).toEqual([
      "address-replaced: controller-4's reserved address would be deleted. No successful run has made controller-4 a member",
      "data-disk-deleted: controller-4's data disk would be deleted. No successful run has made controller-4 a member",
    ]);
  });

  test.each([
    ["a member", stack()],
    ["any controller if the outputs list no members", stack(0)],
  ])("name the data of %s", (_what, before) => {
    expect(reasons(before, 2, step("update", "vm", "controller-0"))).toContain(
      "data-disk-deleted: controller-2's etcd data would be deleted with its disk",
    );
  });
});

test("the cluster rules do not apply before a cluster exists", () => {
  const steps = [stack(0), ...machines("create", ...all), step("replace", "key", KEY)];
  expect(judgePreview(preview(steps)).refused).toEqual([]);
});

test("a data disk may be replaced only if acceptDataLoss covers it", () => {
  const disks = [0, 1].map((i) => step("replace", "disk", `controller-${i}-data`));
  const line = `controller-0: pd-ssd of 50 GB in us-west1-a, would be pd-balanced of 50 GB in us-west1-a: ${DISK_REPLACED}`;
  const judge = (...overrides: string[]) =>
    judgePreview(preview([stack(), ...disks], changes(line)), { overrides });
  expect(judge().refused.map(({ subject }) => subject)).toEqual(["controller-1"]);
  expect(judge("data-disk-replaced:controller-0", "data-disk-replaced:controller-1").exitCode).toBe(0);
});

test("each of several data disks may be replaced if acceptDataLoss covers them all", () => {
  const disks = [0, 1].map((i) => step("replace", "disk", `controller-${i}-data`));
  const lines = [0, 1].map((i) => `controller-${i}: its disk would have another type: ${DISK_REPLACED}`);
  expect(judgePreview(preview([stack(), ...disks], changes(...lines))).refused).toEqual([]);
});

test("removing one controller with its disk asks for a second look, although another keeps its disk", () => {
  const steps = [stack(), ...machines("delete", 3), step("delete", "vm", "controller-4")];
  expect(renderTerminal(judgePreview(preview(steps)), { isColoured: false })).toContain(REMOVES_MEMBERS);
});
