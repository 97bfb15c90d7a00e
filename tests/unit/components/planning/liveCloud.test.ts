import * as pulumi from "@pulumi/pulumi";
import { endRun } from "../../../../components/engine/endRun.ts";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { acceptedPlan } from "../../../../components/planning/acceptedPlan.ts";
import type { AppliedVm } from "../../../../core/plan/lastRun.ts";
import { REFUSED_TITLE, STOPPED_TITLE } from "../../../../core/plan/messages.ts";
import { parseSettings, REQUIRED } from "../../core/settings/parsed.ts";
import { build, cloudOf, outputsOf } from "../build.ts";
import { CLOUD, type Cloud, DISK_CREATED_AT, graphOf } from "../mocks.ts";

jest.mock("../../../../components/engine/endRun", () => ({
  ...jest.requireActual("../../../../components/engine/endRun"),
  endRun: jest.fn(),
}));
const ended = () => (endRun as jest.Mock).mock.calls.map(([message]) => message as string);
beforeEach(() => (endRun as jest.Mock).mockReset());

const IMAGE = "projects/debian-cloud/global/images/debian-12-bookworm-v20261111";
const ACCOUNT = "vms@p.iam.gserviceaccount.com";

/** Has one image, one account, N2 in zone a, and nothing in zone b. */
const small: Cloud = (token, asked) => {
  const missing = (what: string) =>
    new Error(`error retrieving ${what}: googleapi: Error 404: not found\nmore`);
  if (token.endsWith(":getMachineTypes")) {
    const isThere = asked.zone === "us-west1-a" && /n2-(standard-4"|\.\*)$/.test(asked.filter ?? "");
    return { ...asked, machineTypes: isThere ? [{ name: "any" }] : [] };
  }
  if (token.endsWith(":getImage")) {
    if (!IMAGE.endsWith(`/${asked.name}`)) throw missing("image information");
    return { ...asked, diskSizeGb: 30 };
  }
  if (token.endsWith(":getAccount")) {
    if (asked.accountId !== ACCOUNT) throw missing("service account");
    return { ...asked, disabled: false };
  }
  return cloudOf()(token, asked);
};

/** Returns the error from changing the settings of an existing cluster. */
const refusalOf = async (raw: Record<string, string>, cloud = small) => {
  await build({ zones: '["us-west1-a"]', acceptDataLoss: "", ...raw }, { zones: '["us-west1-a"]' }, cloud);
  return ended().join("\n");
};
const THERE = {
  image: IMAGE,
  bootDiskSizeGb: "30",
  machineType: "n2-standard-4",
  serviceAccountEmail: ACCOUNT,
};

test("settings that name existing resources are accepted", async () => {
  expect(await refusalOf(THERE)).toBe("");
  expect(await refusalOf({ ...THERE, machineType: "n2-custom-4-8192" })).toBe("");
});

test.each([
  [
    { image: `${IMAGE}x` },
    `image: got "${IMAGE}x"; error retrieving image information: googleapi: Error 404: not found`,
  ],
  [
    { bootDiskSizeGb: "20" },
    `image: got "${IMAGE}"; the image needs 30 GB, but bootDiskSizeGb is 20: raise bootDiskSizeGb`,
  ],
  [{ machineType: "n2-standard-8" }, 'machineType: got "n2-standard-8"; us-west1-a has no such type'],
  [{ machineType: "n2d-custom-4-8192" }, 'machineType: got "n2d-custom-4-8192"; us-west1-a has no such type'],
  [
    { serviceAccountEmail: "x@p.iam.gserviceaccount.com" },
    'serviceAccountEmail: got "x@p.iam.gserviceaccount.com"; error retrieving service account: googleapi: Error 404: not found',
  ],
])("a value that Google Cloud lacks is refused before a VM is touched: %j", async (raw, line) => {
  expect(await refusalOf({ ...THERE, ...raw })).toBe(
    `${REFUSED_TITLE}\nGoogle Cloud does not have what the settings ask for; no VM was touched:\n  - ${line}`,
  );
});

test("an inconclusive check does not refuse the run, but warns about what was not checked", async () => {
  const silent: Cloud = (token, asked) => {
    if (token.endsWith(":getImage"))
      throw new Error("error retrieving image: googleapi: Error 503: backendError");
    if (token.endsWith(":getAccount")) throw new Error("the plugin has ended");
    return small(token, asked);
  };
  const zones = '["us-west1-a"]';
  const { warnings } = await build({ zones, ...THERE }, { zones }, silent);
  expect(ended()).toEqual([]);
  expect(warnings).toContain(
    "could not check image, serviceAccountEmail against Google Cloud: error retrieving image: googleapi: Error 503: backendError",
  );
});

test.each([
  ["404: The resource was not found, notFound", false, 1],
  ["404: The resource was not found, notFound", true, 1],
  ["403: Required 'compute.images.getFromFamily' permission, forbidden", true, 0],
  ["503: backendError", false, 0],
])(
  "a run that changes no VM warns only if its image is gone: error %s, preview %s",
  async (error, isPreview, count) => {
    const cloud: Cloud = (token, asked) => {
      if (!token.endsWith(":getImage")) return cloudOf()(token, asked);
      throw new Error(`error retrieving image information: googleapi: Error ${error}`);
    };
    const { warnings } = await build({}, {}, cloud, { isPreview });
    expect(ended()).toEqual([]);
    expect(warnings.filter((text) => /^image: .*debian-12.* does not exist/.test(text))).toHaveLength(count);
  },
);

test.each([
  ["404: notFound", 0],
  ["403: forbidden", 1],
])("after error %s for the image, a change in place is refused %d times", async (error, count) => {
  const cloud: Cloud = (token, asked) => {
    if (token.endsWith(":getImage")) throw new Error(`error retrieving image: googleapi: Error ${error}`);
    const bootDisks = [{ initializeParams: [{ size: 20, image: IMAGE }] }];
    return { ...cloudOf()(token, asked), ...(token.endsWith(":getInstance") && { bootDisks }) };
  };
  await build({ machineType: "e2-standard-4" }, {}, cloud);
  expect(ended()).toHaveLength(count);
});

test.each([":getInstance", ":getDisk"])(
  "an emptied label is compared with the answer to %s",
  async (lookup) => {
    const labelled: Cloud = (token, asked) => ({
      ...cloudOf()(token, asked),
      ...(token.endsWith(lookup) && { labels: { team: "infra" } }),
    });
    const { warnings } = await build({ labels: '{"team":""}' }, {}, labelled);
    expect(warnings).toContainEqual(expect.stringMatching(/^labels: got "" for team.*stays "infra"/));
  },
);

describe("while an API is disabled", () => {
  const DISABLED =
    "googleapi: Error 403: Compute Engine API has not been used in project 1 before or it is disabled.";
  const disabledFor =
    (tokens: RegExp, cloud: Cloud): Cloud =>
    (token, asked) => {
      if (tokens.test(token)) throw new Error(DISABLED);
      return cloud(token, asked);
    };

  test("a first run goes on with a warning, because the program may enable the API itself", async () => {
    const { warnings } = await build({}, undefined, disabledFor(/^gcp:compute/, CLOUD));
    expect(ended()).toEqual([]);
    expect(warnings).toContain(`could not check image, machineType against Google Cloud: ${DISABLED}`);
  });

  test("the VMs of a running cluster are not changed", async () => {
    expect(await refusalOf(THERE, disabledFor(/:getAccount$/, small))).toContain(DISABLED);
  });
});

test("a data disk that a failed run moved is found in its new zone, and is not deleted without consent", async () => {
  const moved: Cloud = (token, asked) => {
    const isFirst = asked.name?.startsWith("controller-0") === true;
    if (isFirst && asked.zone !== "us-west1-b")
      throw new Error(`projects/p/zones/z/any/${asked.name} not found`);
    return isFirst && token.endsWith(":getDisk")
      ? { ...asked, type: "pd-ssd", size: 50, diskEncryptionKeys: [] }
      : cloudOf()(token, asked);
  };
  await build({}, {}, moved);
  expect(ended()[0]).toContain(
    "controller-0: pd-ssd of 50 GB in us-west1-b, would be pd-ssd of 50 GB in us-west1-a",
  );
});

test("an existing network counts as this stack's only if its description says so", async () => {
  const first = (description: string) =>
    build({}, undefined, (token, asked) =>
      token.endsWith(":getNetwork") ? { ...asked, description } : CLOUD(token, asked),
    );
  const graph = await first("Made by the Pulumi stack organization/etcd-on-gce/test");
  expect(ended()).toEqual([]);
  expect(graph.optionsOf("etcd-network").ignoreChanges).toEqual(["description"]);
  await first("");
  expect(ended()).toEqual([expect.stringContaining("  - the network kubernetes-the-hard-way\n")]);
});

/** The resource graph of an existing cluster, given the current state of Google Cloud. */
const upAgain = (cloud: Cloud) => build({}, {}, cloud);

test.each([
  ["with", outputsOf()],
  ["without", {}],
])(
  "%s outputs, a failed lookup fails the run, and is not mistaken for a missing resource",
  async (_, outputs) => {
    (endRun as jest.Mock).mockRejectedValue("ended");
    const failing: Cloud = (token, asked) => {
      if (token.endsWith(":getDisk")) throw new Error("googleapi: Error 403: compute.disks.get is missing");
      return cloudOf()(token, asked);
    };
    const plan = () =>
      acceptedPlan(parseSettings({}).settings, {}, new pulumi.ComponentResource("a:b:C", "c"), "c").catch(
        String,
      );
    expect((await graphOf(plan, outputs, failing)).exported).toBe("ended");
    expect(ended()[0]).toMatch(
      /^This run cannot continue:\n.*nothing was touched: .*compute\.disks\.get is missing/,
    );
  },
);

/** A mock of Google Cloud in which controller-1 is stopped at the first lookup, and runs at the next. */
function stoppedAtFirst(): Cloud {
  let lookups = 0;
  return (token, asked) => {
    const isFirst = token.endsWith(":getInstance") && asked.name === "controller-1" && lookups++ === 0;
    return cloudOf({}, isFirst ? { currentStatus: "TERMINATED" } : {})(token, asked);
  };
}

/** A mock of Google Cloud that lacks this VM or disk. */
const gone =
  (name: string): Cloud =>
  (token, asked) => {
    if (asked.name === name) throw new Error(`projects/p/zones/z/any/${name} not found`);
    return cloudOf()(token, asked);
  };

test("desiredStatus is set only to start a stopped VM", async () => {
  const statusIn = async (cloud: Cloud) => {
    const graph = await upAgain(cloud);
    return [0, 1, 2].map((i) => graph.one(`controller-${i}`).inputs.desiredStatus);
  };
  expect(await statusIn(stoppedAtFirst())).toEqual([undefined, "RUNNING", undefined]);
  expect(await statusIn(gone("controller-1"))).toEqual([undefined, undefined, undefined]);
});

test("the outputs tell the next run which VM this one has started", async () => {
  const { exported } = await graphOf(
    () => new EtcdCluster("etcd", REQUIRED).outputs(),
    outputsOf(),
    stoppedAtFirst(),
  );
  const { value: vms = {} } = await settled((exported as ReturnType<EtcdCluster["outputs"]>).appliedVms);
  expect(Object.values(vms).map((vm) => (vm as AppliedVm).wasStarted)).toEqual([undefined, true, undefined]);
});

test.each([
  ["a VM that is still missing", gone("controller-1"), "controller-1: its VM is gone"],
  [
    "a data disk that is still missing",
    gone("controller-1-etcd-data"),
    "controller-1: its data disk is gone",
  ],
])("%s fails the run, and the error gives the fix", async (_what, cloud, words) => {
  await upAgain(cloud);
  expect(ended()).toEqual([
    `${STOPPED_TITLE}\n${words}, but Pulumi's state does not reflect that; run \`pulumi up --refresh\` to recreate it`,
  ]);
});

test("a VM that the run recreates does not fail the run", async () => {
  let asked = 0;
  await upAgain((token, args) => {
    const isFirst = token.endsWith(":getInstance") && args.name === "controller-1" && asked++ === 0;
    return (isFirst ? gone("controller-1") : cloudOf())(token, args);
  });
  expect([ended(), asked]).toEqual([[], 2]);
});

test("disks that were recreated from snapshots are kept, get their label back, and are announced to `install`", async () => {
  const copied: Cloud = (token, asked) =>
    cloudOf()(token, token.endsWith(":getDisk") ? { ...asked, snapshot: "nightly" } : asked);
  const graph = await graphOf(
    () => new EtcdCluster("etcd", REQUIRED),
    { ...outputsOf(), generation: 2 },
    copied,
  );
  expect(graph.optionsOf("controller-0-data").ignoreChanges).toContain("snapshot");
  expect(graph.one("controller-0-data").inputs.labels).toEqual({ "etcd-generation": "2" });
  expect(graph.one("member-0-install").inputs.stdin).toContain(`"copied": "${DISK_CREATED_AT}"`);
});

describe("with deletion protection", () => {
  const on = { deletionProtection: "true" };

  test("the VMs that would leave are looked up too", async () => {
    await build(on, { ...on, controllerCount: "5" });
    expect(ended()[0]).toContain("controllerCount: got 3, which deletes controller-3, controller-4");
  });

  test("a pinned image is compared with the one that each boot disk was created from", async () => {
    const bootDisks = [
      { initializeParams: [{ size: 20, image: `https://www.googleapis.com/compute/v1/${IMAGE}` }] },
    ];
    await build({ ...on, image: IMAGE }, on, cloudOf(on, { bootDisks }));
    expect(ended()).toEqual([]);
    await build({ ...on, image: IMAGE.replace("1111", "1209") }, on, cloudOf(on, { bootDisks }));
    expect(ended()[0]).toMatch(/- image: got .*, which replaces controller-1$/m);
  });
});
