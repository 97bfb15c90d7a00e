import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REFUSED_TITLE } from "../../../../core/plan/messages.ts";
import { OLDER_CHECKOUT, PROGRAM_RELEASE } from "../../../../core/programRelease.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { type Cloud, graphOf, type Scenario } from "../mocks.ts";
import { previewOf } from "../preview.ts";

const NEWER = { ...outputsOf(), programRelease: "99.0.0" };
const WARNING = expect.stringMatching(`^${OLDER_CHECKOUT}.*99.0.0`);

const aboutCheckout = (warnings: readonly string[]) => warnings.filter((text) => text.includes("checkout"));

async function up(lastOutputs: Record<string, unknown>, scenario?: Scenario) {
  const program = () => settled(pulumi.output(new EtcdCluster("etcd", REQUIRED).outputs().programRelease));
  const { exported, warnings } = await graphOf(program, lastOutputs, cloudOf(), scenario);
  return { recorded: (exported as { value: unknown }).value, warnings: aboutCheckout(warnings) };
}

afterEach(() => jest.restoreAllMocks());

test("a run on a stack without the record writes it, and does not warn", async () => {
  expect(await up(outputsOf())).toEqual({ recorded: PROGRAM_RELEASE, warnings: [] });
});

test("a rollback on purpose warns, succeeds, and records the older release", async () => {
  expect(await up(NEWER)).toEqual({ recorded: PROGRAM_RELEASE, warnings: [WARNING] });
});

test("a run that --target has kept from applying the phases keeps the record", async () => {
  const step: Scenario["step"] = ({ name }) => (name === "etcd-membership" ? { update: "old" } : undefined);
  expect((await up(NEWER, { step })).recorded).toBe("99.0.0");
});

test("a run that is refused warns too", async () => {
  const program = () => new EtcdCluster("etcd", { etcdVersion: "3.6.17" });
  const { error, warnings } = await graphOf(program, NEWER, cloudOf(), { mayFail: true });
  expect([error, aboutCheckout(warnings)]).toEqual([expect.stringContaining(REFUSED_TITLE), [WARNING]]);
});

test("a program with two clusters warns once", async () => {
  const events = { namePrefix: "events", networkName: "events", subnetName: "events" };
  const lastOutputs = { etcd: NEWER, events: { ...outputsOf(events), programRelease: "99.0.0" } };
  const cloud: Cloud = (token, asked) =>
    cloudOf(asked.name?.startsWith("events") ? events : {})(token, asked);
  const program = () => ({
    etcd: new EtcdCluster("etcd", REQUIRED).outputs(),
    events: new EtcdCluster("events", { ...REQUIRED, ...events }).outputs(),
  });
  const { error, warnings } = await previewOf(program, () => false, lastOutputs, cloud);
  expect([error, aboutCheckout(warnings)]).toEqual([undefined, [WARNING]]);
});
