import { ControllerError } from "../../../../client/errors.ts";
import type { MemberState } from "../../../../components/rollout/queue.ts";
import { build, cloudOf } from "../build.ts";
import type { Cloud, Graph } from "../mocks.ts";

type Member = MemberState["state"] | "silent";

const UNPROTECTED = { deletionProtection: "false" };
const THIRD_DOWN: Member[] = ["serving", "serving", "stopped"];

/** A preview in which Pulumi would replace the VMs with these indexes, while the members are in these states. */
function preview(
  replaced: readonly number[],
  members: readonly Member[],
  changes: Record<string, string> = {},
  cloud: Cloud = cloudOf(UNPROTECTED),
): Promise<Graph> {
  return build({ ...UNPROTECTED, ...changes }, UNPROTECTED, cloud, {
    isPreview: true,
    mayFail: true,
    step: ({ name }) => (replaced.some((index) => name === `controller-${index}`) ? "pending" : undefined),
    answer(controller) {
      const state = members[Number(controller.at(-1))];
      if (state === "silent") throw new ControllerError("timeout", "connection timed out");
      return { state, hasData: true, hasServed: true };
    },
  });
}

test.each<[string, number[], Member[], string]>([
  ["another member is stopped", [0], THIRD_DOWN, "controller-2: etcd is stopped"],
  [
    "another member is unhealthy",
    [1],
    ["unhealthy", "serving", "serving"],
    "controller-0: etcd is unhealthy",
  ],
  ["only another VM is silent", [0], ["serving", "silent", "serving"], "controller-1: it did not answer"],
  ["the member that is down would have its turn later", [0, 1, 2], THIRD_DOWN, "controller-2"],
  [
    "its own VM is silent, and another member is stopped",
    [0],
    ["silent", "serving", "stopped"],
    "controller-2",
  ],
])("a preview refuses an unpredicted replacement if %s", async (_, replaced, members, reason) => {
  const { error } = await preview(replaced, members);
  expect(error).toContain(`Pulumi would replace the VM of controller-${replaced[0]}`);
  expect(error).toContain(`- ${reason}`);
  expect(error).toMatch(/etcd-on-gce status.*troubleshooting\.md#a-member-is-down/s);
});

test.each<[string, number[], Member[]]>([
  ["every member serves", [0], ["serving", "serving", "serving"]],
  ["it is the VM of the member that is down", [2], THIRD_DOWN],
  ["it is the VM that is silent", [2], ["serving", "serving", "silent"]],
  ["the member that is down has its turn first", [0, 1, 2], ["stopped", "serving", "serving"]],
  ["no member serves anyway", [0], ["silent", "no-quorum", "stopped"]],
  ["it cannot reach the members", [0], ["silent", "silent", "silent"]],
  ["it reaches only some members, and none of those is down", [0, 1], ["silent", "silent", "serving"]],
])("a preview allows an unpredicted replacement if %s", async (_, replaced, members) => {
  expect(await preview(replaced, members)).toMatchObject({
    error: undefined,
    questions: Array(3).fill("member-state"),
  });
});

test.each<[string, number[], Record<string, string>, Cloud | undefined]>([
  ["replaces no VM", [], {}, undefined],
  ["replaces VMs for a setting, which the up checks", [0, 1, 2], { bootDiskSizeGb: "30" }, undefined],
  ["starts a stopped VM first", [0], {}, cloudOf(UNPROTECTED, { currentStatus: "TERMINATED" })],
  ["restores", [0], { restoreFrom: "gs://b/20260131T120000Z-controller-0-3.4.10.db" }, undefined],
])("a preview opens no SSH connection for a run that %s", async (_, replaced, changes, cloud) => {
  expect(await preview(replaced, THIRD_DOWN, changes, cloud)).toMatchObject({
    error: undefined,
    questions: [],
  });
});
