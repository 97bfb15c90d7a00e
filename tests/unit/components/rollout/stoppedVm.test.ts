import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { graphOf } from "../mocks.ts";

const ADVICE = "controller-1: its VM is still stopped; run `pulumi up --refresh` to start it";

/** An `up` that finds controller-1 stopped, and after which its VM has these outputs and this status. */
async function upWithStoppedVm(outputs: Record<string, unknown>, statusAfter = "TERMINATED") {
  let currentStatus = "TERMINATED";
  let isRecorded = false;
  const graph = await graphOf(
    () => {
      pulumi
        .output(new EtcdCluster("etcd", { ...REQUIRED, deletionProtection: false }).outputs().settings)
        .apply(() => {
          isRecorded = true;
        });
    },
    outputsOf({ deletionProtection: "true" }),
    (token, asked) => cloudOf({}, { currentStatus })(token, asked),
    {
      mayFail: true,
      step({ type, name }) {
        if (name !== "controller-1" || !type.endsWith(":Instance")) return undefined;
        currentStatus = statusAfter;
        return outputs;
      },
    },
  );
  return { ...graph, warnings: graph.warnings.filter((text) => text.startsWith("controller-")), isRecorded };
}

afterEach(() => jest.restoreAllMocks());

// The second value is what the provider reads back after it has updated something else on the VM.
test.each(["RUNNING", "TERMINATED"])(
  "a VM that stays stopped with desiredStatus %s fails the run, which still applies everything else",
  async (desiredStatus) => {
    const { error, resources, isRecorded, one } = await upWithStoppedVm({ desiredStatus });
    expect(error).toContain(ADVICE);
    expect(error).toMatch(/`pulumi destroy`.*without --run-program/);
    expect(resources.map(({ name }) => name)).toContain("etcd-membership");
    expect(one("etcd-protection").inputs.input).toBe(false);
    expect(isRecorded).toBe(true);
  },
);

test.each([undefined, ""])(
  "a VM that stays stopped with desiredStatus %j, as when --target skips it, only causes a warning",
  async (desiredStatus) => {
    const { error, warnings, questions, isRecorded } = await upWithStoppedVm({ desiredStatus });
    expect([error, warnings, isRecorded]).toEqual([undefined, [ADVICE], true]);
    // With that member down, the answer would be no.
    expect(questions.join()).not.toContain("may-stop");
  },
);

test("a VM that the run starts causes neither", async () => {
  const { error, warnings, isRecorded } = await upWithStoppedVm({ desiredStatus: "RUNNING" }, "RUNNING");
  expect([error, warnings, isRecorded]).toEqual([undefined, [], true]);
});
