import { TYPES } from "../../../cli/guard/changes.ts";
import { needs } from "../../needs.ts";
import { changes, ownStep, preview, stack, step } from "../cli/guard/steps.ts";
import { read } from "../repository.ts";
import { Runner, type Trigger } from "./runner.ts";

// Runs the job that deploys a stack after someone has deployed by hand. The history has the shape of updateInfoJSON in
// Pulumi's pkg/cmd/pulumi/stack/stack_history.go. tests/soak/cases/changesByHand.ts runs the steps with Pulumi itself.

const { test } = needs("Linux", "jq");
const runner = new Runner(["prod"]);

const POOL = { GCP_WORKLOAD_IDENTITY_PROVIDER_prod: "pool" };
const SAFE_ONLY = { ...POOL, GCP_SAFE_UP_SERVICE_ACCOUNT_prod: "up" };
const UP = { ...POOL, GCP_UP_SERVICE_ACCOUNT_prod: "up" };
const DEPLOYED = { result: "success", isDeployed: true };
const REFUSED = { result: "failure", isDeployed: false };
const VM = step("update", "vm", "controller-0");

type Settings = Readonly<Record<string, string>>;

const OPEN = { apiServerSourceRanges: "10.1.0.0/16,10.2.0.0/16" };
const CLOSED = { apiServerSourceRanges: "10.1.0.0/16" };
const keyed = (caPrivateKeys: string) => ({ ...OPEN, caPrivateKeys });

function configOf(settings: Settings): object {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      name.includes(":") ? name : `etcd-on-gce:${name}`,
      { value, secret: name === "caPrivateKeys" },
    ]),
  );
}

const byHand = (settings: Settings, more: object = {}) => ({
  kind: "update",
  startTime: "2030-01-01T00:00:00.000Z",
  environment: { "exec.kind": "cli" },
  config: configOf(settings),
  result: "succeeded",
  resourceChanges: { same: 60, update: 1 },
  ...more,
});
const byGitHub = (settings: Settings, more: object = {}) =>
  byHand(settings, { environment: { "ci.system": "GitHub Actions", "exec.kind": "cli" }, ...more });
const FAILED = { result: "failed" };
const UNCHANGED = { ...FAILED, resourceChanges: { read: 1, same: 3 } };
const REPAIRED = [byHand(CLOSED), byGitHub(OPEN)];

function deploy(history: readonly object[], checkout: Settings, more: Partial<Trigger> = {}) {
  return runner.run("up-stack.yml", {
    stack: "prod",
    vars: SAFE_ONLY,
    preview: JSON.stringify(preview([stack(), VM])),
    history,
    config: configOf(checkout),
    neverStarted: { supersede: "success" },
    ...more,
  }).jobs.up;
}

const listed = () => /would undo\n+```text\n(.*?)\n```/s.exec(runner.read("summary"))?.[1];
const approvals = () => runner.read("summary").match(/(?<=--raw-field approve=)[^`]+/g) ?? [];

describe.each<[string, Partial<Trigger>]>([
  ["without required reviewers", {}],
  ["with required reviewers", { vars: UP, github: { hasReviewers: true }, neverStarted: {} }],
])("%s, a merge that would reopen a range", (_, plan) => {
  test("fails, names the setting without its value, and is deployed by the command that it prints", () => {
    const job = deploy(REPAIRED, OPEN, plan);
    expect(job).toMatchObject({
      ...REFUSED,
      log: expect.stringContaining("merge them into Pulumi.prod.yaml"),
    });
    expect(listed()).toBe("- apiServerSourceRanges");
    expect(job?.log + runner.read("summary")).not.toContain("0.0/16");

    const [approve = ""] = approvals();
    expect(deploy(REPAIRED, OPEN, { ...plan, inputs: { approve } })).toMatchObject(DEPLOYED);
    expect(runner.read("summary")).toContain("alice has approved undoing");
  });
});

test.each([
  ["an unreviewed stack is left out", {}, DEPLOYED],
  ["so is one on a plan without environments", { environmentError: "Not Found (HTTP 404)" }, DEPLOYED],
  ["also if GitHub answers 403 there", { environmentError: "Upgrade to GitHub Pro (HTTP 403)" }, DEPLOYED],
  [
    "a stack is checked if GitHub does not say whether it has reviewers",
    { environmentError: "HTTP 502" },
    REFUSED,
  ],
])("%s", (_, github, result) => {
  expect(deploy(REPAIRED, OPEN, { vars: UP, github, neverStarted: {} })).toMatchObject(result);
});

test("one run reports all its reasons, and one approval covers them", () => {
  const closesPort = changes("this run closes etcd to some API servers: port 2379 closes to 10.0.0.0/8");
  const loss = { preview: JSON.stringify(preview([stack(), VM], closesPort)) };
  expect(deploy(REPAIRED, OPEN, loss)?.log).toMatch(/would undo settings.*asks for a second look/s);
  const [approve = "", second] = approvals();
  expect(second).toBe(approve);
  expect(deploy(REPAIRED, OPEN, { ...loss, inputs: { approve } })).toMatchObject(DEPLOYED);
});

test.each<[string, Partial<Trigger>]>([
  ["that the guard refuses", { preview: "" }],
  [
    "on the schedule",
    { isScheduled: true, preview: JSON.stringify(preview([stack(), ownStep("create", TYPES.vm, "a")])) },
  ],
])("a run %s names the settings too", (_, trigger) => {
  expect(deploy(REPAIRED, OPEN, trigger)).toMatchObject(REFUSED);
  expect(listed()).toBe("- apiServerSourceRanges");
});

test("a change that also needs an override, which an approved run lacks, is sent to a deployment by hand", () => {
  const description = "etcd-guard-allow: prod open-to-world:etcd-network-ssh:22@0.0.0.0/0";
  const opensSsh = read("tests/previews/open-to-world.json").replaceAll(
    "urn:pulumi:lab:",
    "urn:pulumi:prod:",
  );
  expect(deploy(REPAIRED, OPEN, { vars: UP, preview: opensSsh, github: { description } })).toMatchObject({
    ...REFUSED,
    log: expect.stringMatching(
      /Allowed by.*takes no overrides, so if the change needs one, deploy it by hand/s,
    ),
  });
});

test("an approval does not cover a repair that was deployed after it was asked for", () => {
  deploy(REPAIRED, OPEN);
  const later = byHand({ ...CLOSED, machineType: "n2-highmem-8" }, { startTime: "2030-01-01T00:10:00.000Z" });
  for (const approve of [...approvals(), "prod@ours"])
    expect(deploy([later, ...REPAIRED], OPEN, { inputs: { approve } })).toMatchObject({
      ...REFUSED,
      log: expect.stringContaining("out of date"),
    });
});

test.each<[string, object[], Settings, string]>([
  [
    "a repair whose run has failed halfway",
    [byHand(CLOSED, FAILED), byGitHub(OPEN)],
    OPEN,
    "apiServerSourceRanges",
  ],
  [
    "a repair behind a page of refreshes and refused runs",
    [...Array(20).fill(byHand(OPEN, { kind: "refresh" })), byGitHub(OPEN, UNCHANGED), ...REPAIRED],
    OPEN,
    "apiServerSourceRanges",
  ],
  [
    "the rollback of a deployment that failed on its first change",
    [byHand(CLOSED), byGitHub(OPEN, UNCHANGED), byGitHub(CLOSED)],
    OPEN,
    "apiServerSourceRanges",
  ],
  [
    "another order of the zones",
    [byHand({ zones: "b,a" }), byGitHub({ zones: "a,b" })],
    { zones: "a,b" },
    "zones",
  ],
  ["a setting that was removed", [byHand({}), byGitHub(OPEN)], OPEN, "apiServerSourceRanges"],
  [
    "a secret",
    [byHand(keyed('{"ca-1":"new"}')), byGitHub(keyed('{"ca-1":"old"}'))],
    keyed('{"ca-1":"old"}'),
    "caPrivateKeys",
  ],
  [
    "a key of another namespace",
    [byHand({ "mine:size\n::error::": "2" }), byGitHub({})],
    {},
    "mine:size?::error::",
  ],
])("it does not undo %s", (_, history, checkout, name) => {
  const job = deploy(history, checkout);
  expect([job, listed()]).toMatchObject([REFUSED, `- ${name}`]);
  expect(job?.log).not.toContain("ca-1");
});

test.each<[string, object[], Settings]>([
  ["the repair is merged", REPAIRED, CLOSED],
  [
    "the repair is merged in another spelling",
    [
      byHand({ ...CLOSED, quotaBackendBytes: "4GiB", alerts: "false" }),
      byGitHub({ ...OPEN, alerts: "true" }),
    ],
    { apiServerSourceRanges: '["10.1.0.0/16"]', quotaBackendBytes: "4294967296" },
  ],
  [
    "the repair is merged in another order",
    [byHand(OPEN), byGitHub(CLOSED)],
    { apiServerSourceRanges: "10.2.0.0/16,10.1.0.0/16" },
  ],
  ["only the merge changes the setting", [byHand(OPEN), byGitHub(OPEN)], CLOSED],
  ["GitHub has deployed since", [byGitHub(OPEN), ...REPAIRED], { apiServerSourceRanges: "10.3.0.0/16" }],
  ["the run by hand was refused", [byHand(CLOSED, UNCHANGED), byGitHub(OPEN)], OPEN],
  [
    "the settings applied to one run",
    [byHand({ ...OPEN, acceptDataLoss: "controller-1", restoreFrom: "gs://backups/a.db" }), byGitHub(OPEN)],
    OPEN,
  ],
])("it deploys without a remark if %s", (_, history, checkout) => {
  expect(deploy(history, checkout)).toMatchObject(DEPLOYED);
  expect(runner.read("summary")).not.toContain("by hand");
});

test.each<[string, object[], Partial<Trigger>, string]>([
  ["the history cannot be read", REPAIRED, { failsAt: "stack history" }, "`pulumi stack history` failed"],
  ["the history has another shape", [{ config: {} }], {}, "printed something unexpected"],
  ["GitHub has never deployed", [byHand(CLOSED)], {}, "no update by GitHub"],
  [
    "the state has a new key",
    [byHand(keyed("ERROR_UNABLE_TO_DECRYPT")), byGitHub(OPEN)],
    {},
    "caPrivateKeys",
  ],
])("if %s, it says what was not checked, and deploys", (_, history, trigger, reason) => {
  expect(deploy(history, OPEN, trigger)).toMatchObject(DEPLOYED);
  expect(runner.read("summary")).toMatch(new RegExp(`Not checked.*${reason}`, "s"));
});
