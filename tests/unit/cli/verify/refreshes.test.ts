import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { type Run, withRefreshes } from "../../../../cli/verify/refreshes.ts";
import { type Changes, readerOf, STATE } from "./computeResources.ts";
import { verified } from "./verified.ts";

const CLEAN = { differences: [], unchecked: {} };
const UP: Run = { kind: "update", result: "succeeded", startTime: "2026-01-05T00:00:00.000Z" };
const up = (flag: string, result = "succeeded"): Run => ({
  ...UP,
  result,
  environment: { [`pulumi.flag.${flag}`]: "set" },
});
const refresh = (changes = {}): Run => ({
  ...UP,
  kind: "refresh",
  resourceChanges: { same: 60, ...changes },
});
const REWRITE = refresh({ update: 1 });

test.each<[string, Run[], string, boolean]>([
  ["no recorded run", [], "ok", false],
  ["a refresh that found nothing", [UP, refresh()], "ok", false],
  ["a refresh that found a change", [UP, REWRITE], "-", true],
  ["a refresh that dropped a deleted resource", [UP, refresh({ delete: 1 })], "-", true],
  ["a second refresh, which finds nothing new", [UP, REWRITE, refresh()], "-", true],
  ["a refresh and a complete up", [REWRITE, up("refresh")], "ok", false],
  ["a refresh and a targeted up", [REWRITE, up("target")], "-", true],
  ["a refresh and a failed up", [REWRITE, up("yes", "failed")], "-", true],
  ["a failed up", [UP, up("yes", "failed")], "ok", false],
  ["a failed up --refresh", [UP, up("refresh", "failed")], "-", false],
  ["a failed refresh", [UP, { ...refresh(), result: "failed" }], "-", false],
])("what verify says after %s", async (_, runs, cell, hasDrift) => {
  const history = async (page: number) => runs.toReversed().slice(page - 1, page);
  const report = verified({ cloud: await withRefreshes(CLEAN, history, [], { stack: "prod" }) });
  expect(report.rows).toContainEqual({ check: "firewall", cells: [cell, cell, cell] });
  expect(report.hasDrift).toBe(hasDrift);
  expect(report.text.includes("pulumi preview --stack prod")).toBe(cell === "-");
});

const OPEN = ["0.0.0.0/0"];

test.each<[string, string[], Changes, boolean]>([
  ["the rule is still open", OPEN, { rule: { sourceRanges: OPEN } }, true],
  ["it is still open, with another priority", OPEN, { rule: { sourceRanges: OPEN, priority: 5 } }, true],
  ["someone has closed it since", OPEN, { rule: { sourceRanges: ["192.0.2.0/24"] } }, false],
  ["someone has deleted it since", OPEN, { rule: null }, false],
  [
    "it has a second range",
    [...OPEN, "192.0.2.0/24"],
    { rule: { sourceRanges: [...OPEN, "192.0.2.0/24"] } },
    false,
  ],
])(
  "after a refresh has recorded an open rule, the advice reverts it if %s",
  async (_, sourceRanges, changes, hasGcloud) => {
    const state = STATE.map((one) =>
      one.name === "etcd-network-etcd" ? { ...one, inputs: { ...one.inputs, sourceRanges } } : one,
    );
    const cloud = await checkCloud(state, readerOf(changes));
    const { differences } = await withRefreshes(cloud, async () => [REWRITE, UP], state, {});
    const gcloud =
      "gcloud compute firewall-rules update vpc-etcd --source-ranges=0.0.0.0/1,128.0.0.0/1 --project=p && ";
    expect(differences.at(-1)).toMatchObject({
      advice: expect.stringContaining(`\`${hasGcloud ? gcloud : ""}pulumi up --refresh\` reverts them`),
    });
  },
);

describe("a refresh that has updated something that the program only reads", () => {
  const [BEFORE, DURING, AFTER] = [
    "2026-01-04T23:59:59.9Z",
    "2026-01-05T00:00:09.5Z",
    "2026-01-05T00:00:10Z",
  ];
  const REFERENCE = "pulumi:pulumi:StackReference";
  const RAN_PROGRAM = { ...REWRITE, environment: { "pulumi.flag.run-program": "true" } };

  test.each([
    ["only the stack reference", REWRITE, REFERENCE, DURING, []],
    ["the reference and something else", refresh({ update: 2 }), REFERENCE, DURING, ["drift"]],
    ["the reference and a deletion", refresh({ update: 1, delete: 1 }), REFERENCE, DURING, ["drift"]],
    ["a reference that was already up to date", REWRITE, REFERENCE, BEFORE, ["drift"]],
    ["a reference that has changed since", REWRITE, REFERENCE, AFTER, ["reminder"]],
    ["a reference that the program read again", RAN_PROGRAM, REFERENCE, DURING, ["reminder"]],
    ["an existing subnet", REWRITE, "gcp:compute:Subnetwork", DURING, ["reminder"]],
  ])("%s", async (_, run, type, modified, findings) => {
    const read = { urn: "", type, name: "self", inputs: {}, outputs: {}, isExternal: true, modified };
    const history = async () => [{ ...run, endTime: "2026-01-05T00:00:09.000Z" }, UP];
    const { differences } = await withRefreshes(CLEAN, history, [read], {});
    expect(differences.map(({ severity }) => (severity === "reminder" ? "reminder" : "drift"))).toEqual(
      findings,
    );
  });
});

test("without the history, the comparison counts as not checked", async () => {
  const { unchecked } = await withRefreshes(CLEAN, () => Promise.reject(new Error("access denied")), [], {});
  expect(unchecked.firewall).toBe("access denied; run `pulumi preview`");
});
