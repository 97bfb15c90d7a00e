import * as pulumi from "@pulumi/pulumi";
import { lookUpVm } from "../../../../components/planning/observe.ts";
import type { VmOutcome } from "../../../../components/rollout/controllerSteps.ts";
import { watchVm } from "../../../../components/rollout/vmBoots.ts";
import type { ObservedVm } from "../../../../core/plan/observed.ts";
import { CLOUD, type Cloud, graphOf, stackGraphOf } from "../mocks.ts";

const [NAME, ZONE] = ["controller-0", "us-west1-a"];

const RUNNING = {
  currentStatus: "RUNNING",
  instanceId: "1",
  machineType: "e2-standard-2",
  /** Only the Compute API has this property. Undefined makes the call fail. */
  lastStartTimestamp: "2020-01-01T00:00:00.000-08:00" as string | undefined,
};

type Vm = Partial<typeof RUNNING>;

const STOPPED = { currentStatus: "TERMINATED" };
const STARTED_AGAIN = { lastStartTimestamp: "2020-01-02T00:00:00.000-08:00" };
const REPLACED = { ...STARTED_AGAIN, instanceId: "2" };
const OTHER_TYPE = { machineType: "e2-standard-4" };
const NO_API = { lastStartTimestamp: undefined };

/** What the rollout concludes from a VM's properties before and after Pulumi has had it. */
async function outcomeOf(before: Vm, after: Vm | "deleted", answer?: () => Response): Promise<unknown> {
  let vm: Vm | undefined = { ...RUNNING, ...before };
  const cloud: Cloud = (token, asked) => {
    if (token.endsWith(":getClientConfig")) return { accessToken: "token" };
    const { lastStartTimestamp: _, ...properties } = vm ?? {};
    return vm ? { ...asked, ...properties } : CLOUD(token, asked);
  };
  jest.spyOn(globalThis, "fetch").mockImplementation(async () => {
    if (!vm?.lastStartTimestamp) throw new TypeError("fetch failed");
    return answer?.() ?? Response.json(vm);
  });
  async function program(): Promise<VmOutcome> {
    const parent = new pulumi.ComponentResource("a:b:Controller", NAME);
    const watch = await watchVm(NAME, (await lookUpVm(NAME, ZONE, parent)) as ObservedVm, ZONE, parent);
    vm = after === "deleted" ? undefined : { ...RUNNING, ...after };
    return watch.outcome();
  }
  return (await graphOf(program, {}, cloud)).exported;
}

afterEach(() => jest.restoreAllMocks());

test.each<[string, VmOutcome, Vm | "deleted"]>([
  ["left alone", "untouched", {}],
  ["stopped and started with the same properties", "restarted", STARTED_AGAIN],
  ["replaced", "restarted", REPLACED],
  ["stopped", "not-running", STOPPED],
  ["deleted", "not-running", "deleted"],
])("a running VM that is %s counts as %s", async (_, outcome, after) => {
  expect(await outcomeOf({}, after)).toBe(outcome);
});

test.each<[string, VmOutcome, Vm]>([
  ["started", "untouched", STARTED_AGAIN],
  ["started with another machine type", "untouched", { ...STARTED_AGAIN, ...OTHER_TYPE }],
  ["replaced", "restarted", REPLACED],
  ["left alone", "not-running", STOPPED],
])("a stopped VM that is %s counts as %s", async (_, outcome, after) => {
  expect(await outcomeOf(STOPPED, after)).toBe(outcome);
});

test.each<[string, Vm, Vm]>([
  ["before the change", NO_API, {}],
  ["after the change", {}, NO_API],
  ["at all", NO_API, NO_API],
])("if the Compute API cannot be called %s, a running VM counts as restarted", async (_, before, after) => {
  expect(await outcomeOf(before, after)).toBe("restarted");
});

test.each([
  ["has no start time", () => Response.json({})],
  ["is 404, although the provider finds the VM", () => Response.json({}, { status: 404 })],
])("if the Compute API's answer %s, a running VM counts as restarted", async (_, answer) => {
  expect(await outcomeOf({}, {}, answer)).toBe("restarted");
});

test.each([
  [
    "could not reach compute.googleapis.com: certificate has expired",
    () => Promise.reject(new TypeError("fetch failed", { cause: new Error("certificate has expired") })),
  ],
  ["Quota exceeded", async () => Response.json({ error: { message: "Quota exceeded" } }, { status: 429 })],
])(
  "a run that gets no start time from the Compute API says why, once for all VMs: %s",
  async (reason, answer) => {
    jest.spyOn(globalThis, "fetch").mockImplementation(answer);
    const cloud: Cloud = (_, asked) => ({ ...asked, ...RUNNING, accessToken: "token" });
    async function program(): Promise<void> {
      const parent = new pulumi.ComponentResource("a:b:Cluster", "etcd");
      for (const name of [NAME, "controller-1"])
        await watchVm(name, (await lookUpVm(name, ZONE, parent)) as ObservedVm, ZONE, parent);
    }
    expect((await stackGraphOf(program, {}, cloud)).warnings).toEqual([expect.stringContaining(reason)]);
  },
);

test("a unit test's own `fetch` gets the calls, even on a machine with a proxy", async () => {
  jest.replaceProperty(process, "env", { HTTPS_PROXY: "http://127.0.0.1:9" });
  expect(await outcomeOf({}, STARTED_AGAIN)).toBe("restarted");
});
