import * as pulumi from "@pulumi/pulumi";
import { acceptedPlan } from "../../../../components/planning/acceptedPlan.ts";
import { requireGcloud } from "../../../../components/resources/iapTunnel.ts";
import { type Raw, settingsOf } from "../../core/plan/cases.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { CLOUD, type Cloud, graphOf } from "../mocks.ts";

const IAP = { sshReach: "iap" };

interface Run {
  readonly settings?: Raw;
  readonly lastOutputs?: Record<string, unknown>;
  readonly cloud?: Cloud;
  readonly isPreview?: boolean;
}

/** Plans a run without declaring the cluster. By default it is an `up` that changes nothing in a cluster with IAP. */
function plan({
  settings = IAP,
  lastOutputs = outputsOf(IAP),
  cloud = cloudOf(IAP),
  isPreview = false,
}: Run) {
  jest.mocked(requireGcloud).mockClear();
  const program = () =>
    acceptedPlan(settingsOf(settings), {}, new pulumi.ComponentResource("a:b:Cluster", "etcd"), "etcd");
  return graphOf(program, lastOutputs, cloud, { isPreview, mayFail: true });
}

const oneVmGone: Cloud = (token, asked) =>
  (asked.name === "controller-1" ? CLOUD : cloudOf(IAP))(token, asked);

test.each<[string, Run]>([
  ["creates a cluster", { lastOutputs: {}, cloud: CLOUD }],
  ["adds controllers", { settings: { ...IAP, controllerCount: "5" } }],
  ["recreates a VM", { cloud: oneVmGone }],
])("with IAP, gcloud is checked before a run that %s, which it would leave unreachable", async (_, run) => {
  expect((await plan(run)).error).toBeUndefined();
  expect(requireGcloud).toHaveBeenCalledTimes(1);
});

test.each<[string, Run]>([
  ["a run that creates no VM", {}],
  ["a preview", { cloud: oneVmGone, isPreview: true }],
  ["a run without IAP", { settings: { sshReach: "internal" }, lastOutputs: {}, cloud: CLOUD }],
])("gcloud is not checked in %s", async (_, run) => {
  expect((await plan(run)).error).toBeUndefined();
  expect(requireGcloud).not.toHaveBeenCalled();
});

test.each(["ownOutput", "certificateExpiry"])(
  "the last run still counts if a run with --target has stored %s as unknown",
  async (name) => {
    const lastOutputs = { ...outputsOf(IAP), [name]: pulumi.runtime.unknownValue };
    const { error } = await plan({ settings: { ...IAP, namePrefix: "other" }, lastOutputs });
    expect(error).toContain("a cluster cannot change its region or network");
  },
);
