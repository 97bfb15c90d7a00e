import * as pulumi from "@pulumi/pulumi";
import { observe } from "../../../../components/planning/observe.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { STACK_LABEL } from "../../../../core/plan/vmShape.ts";
import { type Raw, settingsOf } from "../../core/plan/cases.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { CLOUD, type Cloud, DISK_CREATED_AT, graphOf } from "../mocks.ts";

interface Stack {
  readonly settings?: Raw;
  readonly lastOutputs?: Record<string, unknown>;
  readonly dependenciesExist?: boolean;
}

/** What a run sees in this cloud, without declaring the cluster. By default the stack has a running cluster's outputs. */
async function observedIn(
  cloud: Cloud,
  { settings = {}, lastOutputs = outputsOf(settings), dependenciesExist = true }: Stack = {},
): Promise<Observed> {
  const program = () => {
    const component = new pulumi.ComponentResource("a:b:Cluster", "etcd");
    return observe(settingsOf(settings), component, "etcd", dependenciesExist).catch((error) => ({ error }));
  };
  const result = (await graphOf(program, lastOutputs, cloud)).exported as Observed | { error: unknown };
  if ("error" in result) throw result.error;
  return result;
}

const vmWith = async (properties: Record<string, unknown>) =>
  (await observedIn(cloudOf({}, properties))).controllers["controller-1"]?.vm;

/** A running cluster whose data disks have these properties. */
const disksWith =
  (properties: Record<string, unknown>, settings: Raw = {}): Cloud =>
  (token, asked) => ({ ...cloudOf(settings)(token, asked), ...(token.endsWith(":getDisk") && properties) });

describe("a VM", () => {
  test.each([
    ["PROVISIONING", false, false],
    ["STAGING", false, false],
    ["RUNNING", false, false],
    ["REPAIRING", false, false],
    ["STOPPING", true, false],
    ["TERMINATED", true, false],
    ["SUSPENDING", true, true],
    ["SUSPENDED", true, true],
  ])(
    "that is %s counts as stopped: %s, and as suspended: %s",
    async (currentStatus, isStopped, isSuspended) => {
      expect(await vmWith({ currentStatus })).toMatchObject({ isStopped, isSuspended });
    },
  );

  test("is read with its network, its public address and its protection", async () => {
    const project = "https://www.googleapis.com/compute/v1/projects/p";
    const nic = {
      network: `${project}/global/networks/vpc`,
      subnetwork: `${project}/regions/us-west1/subnetworks/nodes`,
      accessConfigs: [{ natIp: "203.0.113.7" }],
    };
    expect(
      await vmWith({ instanceId: "42", project: "p", deletionProtection: true, networkInterfaces: [nic] }),
    ).toMatchObject({
      instanceId: "42",
      project: "p",
      zone: "us-west1-b",
      isProtected: true,
      network: "vpc",
      subnet: "nodes",
      externalIp: "203.0.113.7",
    });
  });

  test.each([
    ["belongs to another stack if its label says so", { [STACK_LABEL]: "another" }, true],
    ["counts as this stack's without that label, which format f9972ad lacks", {}, false],
  ])("%s", async (_, labels, isOfAnotherStack) => {
    expect(await vmWith({ labels })).toMatchObject({ isOfAnotherStack });
  });
});

describe("a data disk", () => {
  const diskKmsKey = "projects/p/locations/us-west1/keyRings/r/cryptoKeys/k";
  const settings = { diskKmsKey, deletionProtection: "false" };

  async function planWithKey(kmsKeySelfLink: string) {
    const cloud = disksWith({ diskEncryptionKeys: [{ kmsKeySelfLink }] }, settings);
    return planOf(await observedIn(cloud, { settings }), settingsOf(settings));
  }

  test("stays as it is, although Google Cloud reports its KMS key with a version", async () => {
    expect(await planWithKey(`${diskKmsKey}/cryptoKeyVersions/12`)).toMatchObject({
      refusals: [],
      changes: [],
    });
  });

  test("is not replaced without consent if it has another KMS key", async () => {
    expect((await planWithKey(`${diskKmsKey}2/cryptoKeyVersions/1`)).refusals).toEqual([
      expect.stringContaining(`encrypted by ${diskKmsKey}2, would be`),
    ]);
  });

  test("is read with its real size and type, its age and its generation", async () => {
    const cloud = disksWith({ size: 80, type: "pd-balanced", labels: { "etcd-generation": "2" } });
    const { controllers, diskGenerations } = await observedIn(cloud);
    expect(controllers["controller-2"]?.disk).toMatchObject({
      zone: "us-west1-c",
      sizeGb: 80,
      type: "pd-balanced",
      kmsKey: "",
      createdAt: DISK_CREATED_AT,
      isCopy: false,
    });
    expect(diskGenerations).toEqual([2, 2, 2]);
  });

  test("counts even if its controller is leaving", async () => {
    const five = { controllerCount: "5" };
    const { leaving, diskGenerations } = await observedIn(cloudOf(five), { lastOutputs: outputsOf(five) });
    expect(Object.keys(leaving ?? {})).toEqual(["controller-3", "controller-4"]);
    expect(diskGenerations).toHaveLength(5);
  });
});

describe("a controller that is not in its declared zone", () => {
  const unprotected = { deletionProtection: "false" };

  /** A cluster whose controllers are in the zones with these letters, and only there. */
  const inZones =
    (letters: string): Cloud =>
    (token, asked) => {
      const [, index] = /^controller-(\d)/.exec(asked.name ?? "") ?? [];
      const isElsewhere = index !== undefined && asked.zone !== `us-west1-${letters[Number(index)]}`;
      return (isElsewhere ? CLOUD : cloudOf(unprotected))(token, asked);
    };

  test.each([
    ["the stack has no outputs, and the zones are reordered", "abc", "bca", {}],
    ["the stack has no outputs, and the settings no longer name that zone", "fff", "a", {}],
    [
      "a failed run has moved it to a zone that the settings no longer name",
      "fff",
      "a",
      outputsOf(unprotected),
    ],
  ])("does not lose its data disk without consent if %s", async (_, found, declared, lastOutputs) => {
    const zones = JSON.stringify([...declared].map((letter) => `us-west1-${letter}`));
    const settings = { ...unprotected, zones };
    const { refusals } = planOf(
      await observedIn(inZones(found), { settings, lastOutputs }),
      settingsOf(settings),
    );
    expect(refusals).toEqual([expect.stringMatching(/controller-0: .*controller-2: .*acceptDataLoss/s)]);
  });

  test("is not mistaken for somebody else's VM of the same name in another zone", async () => {
    const foreign: Cloud = (token, asked) =>
      token.endsWith(":getInstance") && asked.zone === "us-west1-f" ? asked : CLOUD(token, asked);
    expect(planOf(await observedIn(foreign, { lastOutputs: {} }), settingsOf({})).refusals).toEqual([]);
  });
});

describe.each([":getInstance", ":getDisk", ":getZones"])("a failure of %s", (lookup) => {
  const DISABLED = "googleapi: Error 403: Compute Engine API has not been used in project 1 before";
  const DENIED = "googleapi: Error 403: a permission is missing";
  const failing =
    (message: string): Cloud =>
    (token, asked) => {
      if (token.endsWith(lookup)) throw new Error(message);
      return CLOUD(token, asked);
    };

  test.each<[string, string, Stack]>([
    ["the API is disabled", DISABLED, {}],
    ["the preview has yet to create the cluster's dependencies", DENIED, { dependenciesExist: false }],
  ])("means that there is no cluster only in a stack without outputs, if %s", async (_, message, stack) => {
    const { diskGenerations } = await observedIn(failing(message), { ...stack, lastOutputs: {} });
    expect(diskGenerations).toEqual([]);
    await expect(observedIn(failing(message), stack)).rejects.toThrow(message);
  });

  test("for another reason proves nothing, because a stack may have lost its outputs", async () => {
    await expect(observedIn(failing(DENIED), { lastOutputs: {} })).rejects.toThrow(DENIED);
  });
});
