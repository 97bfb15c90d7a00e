import { specialSecretSig, specialSigKey } from "@pulumi/pulumi/runtime/index.js";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { PROGRAM_RELEASE } from "../../../../core/programRelease.ts";
import { settingsArgs } from "../../../../core/settings/index.ts";
import type { Raw } from "../../core/plan/cases.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { graphOf, type Step } from "../mocks.ts";

const LAST = { controllerCount: "1", etcdVersion: "3.5.33" };
const CHANGED = { ...LAST, machineType: "e2-standard-4", dataDiskSizeGb: "80" };
const LAST_OUTPUTS = {
  ...outputsOf(LAST),
  generation: 0,
  restoredBackups: [],
  programRelease: "0.7.0",
} as Record<string, unknown>;
const RECORDED = [
  "settings",
  "vmFingerprints",
  "dataDisks",
  "generation",
  "restoredBackups",
  "convergedMembers",
  "programRelease",
];

/** Pulumi returns a Command that it skips as its state has it. */
const SKIPPED = { update: "the last run's script" };

/** Runs an `up` with the changed settings, in which Pulumi does this with some of the Commands. */
function up(steps: Record<string, Step>, lastOutputs = LAST_OUTPUTS, settings: Raw = CHANGED) {
  return graphOf(
    () => new EtcdCluster("etcd", settingsArgs({ ...REQUIRED, ...settings }) as EtcdClusterArgs).outputs(),
    lastOutputs,
    cloudOf(LAST),
    {
      mayFail: true,
      step: ({ name }) => steps[name],
    },
  );
}

const recordedIn = (outputs: unknown) =>
  Object.fromEntries(RECORDED.map((name) => [name, (outputs as Record<string, unknown>)[name]]));

async function recordedAfter(...args: Parameters<typeof up>) {
  const { exported, error } = await up(...args);
  expect(error).toBeUndefined();
  return (await settled(recordedIn(exported))).value;
}

test("a run that applies every phase records its own settings", async () => {
  expect(await recordedAfter({})).toEqual(
    recordedIn({ ...LAST_OUTPUTS, ...outputsOf(CHANGED), programRelease: PROGRAM_RELEASE }),
  );
});

test("a host key is recorded only once a phase has connected with it", async () => {
  // The plugin returns a secret within a secret.
  const secret = (value: unknown) => ({ [specialSigKey]: specialSecretSig, value });
  const skipped = { connection: secret({ hostKey: "the replaced key", privateKey: secret("KEY") }) };
  expect(await recordedAfter({ "member-0-bootstrap": skipped }, LAST_OUTPUTS, LAST)).toMatchObject({
    convergedMembers: { "controller-0": { hostKey: "the replaced key" } },
  });
});

test.each(["member-0-bootstrap", "member-0-converge", "etcd-membership"])(
  "a run in which --target skips %s keeps the last run's record, so that the next run sees the change",
  async (skipped) => {
    expect(await recordedAfter({ [skipped]: SKIPPED })).toEqual(recordedIn(LAST_OUTPUTS));
  },
);

test("in a stack without outputs, such a run records that no run has succeeded", async () => {
  expect(await recordedAfter({ "etcd-membership": SKIPPED }, {})).toEqual({
    vmFingerprints: {},
    dataDisks: {},
    restoredBackups: [],
    convergedMembers: {},
  });
});

test("a backup is recorded as restored only by a run that applies every phase", async () => {
  const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.5.33.db";
  const restore = (steps: Record<string, Step>) =>
    recordedAfter(steps, LAST_OUTPUTS, { ...LAST, restoreFrom });
  expect(await restore({})).toMatchObject({ restoredBackups: [restoreFrom] });
  expect(await restore({ "member-0-bootstrap": SKIPPED })).toEqual(recordedIn(LAST_OUTPUTS));
});

test("a failure of the last phase under --continue-on-error ends the run before it writes outputs", async () => {
  expect((await up({ "etcd-membership": "failed" })).error).toContain("outputs were left unchanged");
});
