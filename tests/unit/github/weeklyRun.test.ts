import { TYPES } from "../../../cli/guard/changes.ts";
import { type PreviewStep, UNKNOWN_VALUE } from "../../../cli/guard/preview.ts";
import { START_CLEARED, WILL_BE_STARTED } from "../../../core/plan/messages.ts";
import { needs } from "../../needs.ts";
import {
  changes,
  type Diagnostic,
  type Inputs,
  ownStep,
  preview,
  refusal,
  stack,
  step,
} from "../cli/guard/steps.ts";
import { read } from "../repository.ts";
import { Runner, type Trigger } from "./runner.ts";

// Runs the job of a scheduled `up` with the real guard. tests/soak/cases/weeklyRun.ts runs its steps with Pulumi.

const { test } = needs("Linux", "jq");
const runner = new Runner(["dev", "staging", "prod"]);

const POOL = { GCP_WORKLOAD_IDENTITY_PROVIDER_dev: "pool" };
const SAFE_ONLY = { ...POOL, GCP_SAFE_UP_SERVICE_ACCOUNT_dev: "up" };
const REVIEWED = { ...POOL, GCP_UP_SERVICE_ACCOUNT_dev: "up" };
const COMMAND = "gh workflow run up.yml --repo us/etcd";
const REFUSED = { result: "failure", isDeployed: false };

const json = (steps: PreviewStep[], ...diagnostics: Diagnostic[]) =>
  JSON.stringify(preview([stack(), ...steps], ...diagnostics));
const outputsEvent = (old: Inputs, now: Inputs) =>
  `${JSON.stringify({ resOutputsEvent: { metadata: { type: TYPES.stack, old: { outputs: old }, new: { outputs: now } } } })}\n`;

function certificate(name: string, edit: Inputs = {}): PreviewStep {
  const inputs = { caCertPem: "first", validityPeriodHours: 8760 };
  const replacement = step("replace", "ca", name, { old: inputs, new: { ...inputs, ...edit } });
  const type = "tls:index/locallySignedCert:LocallySignedCert";
  return { ...replacement, urn: replacement.urn.replace(/tls:[^:]+:\w+/, type) };
}

const phase = (name: string) => step("update", "command", name, { new: { update: UNKNOWN_VALUE } });
const NOTHING = read("tests/previews/nothing.json");
const RENEWED = certificate("etcd-pki-etcd-client");
const RENEWAL = json([
  RENEWED,
  certificate("etcd-pki-controller-0"),
  phase("member-0-converge"),
  phase("etcd-membership"),
]);
const RESIZE = changes('machineType "n2-standard-8" → "n2-standard-4": VMs restart one at a time');
const REVERTS_FIX = json([step("update", "vm", "controller-0")], RESIZE);

function weekly(trigger: Partial<Trigger>) {
  return runner.run("up-stack.yml", {
    stack: "dev",
    vars: REVIEWED,
    isScheduled: true,
    previewWithExclusions: NOTHING,
    events: outputsEvent({ endpoints: ["a"] }, { endpoints: ["a"] }),
    neverStarted: { supersede: "success" },
    ...trigger,
  }).jobs.up;
}

describe.each([
  ["with required reviewers", REVIEWED],
  ["without them", SAFE_ONLY],
])("%s, it", (_, vars) => {
  test("deploys a renewal, after a preview without those certificates", () => {
    expect(weekly({ vars, preview: RENEWAL })).toMatchObject({ result: "success", isDeployed: true });
    expect(
      runner
        .read("previews")
        .match(/(?<=--exclude=\S+::etcd-pki-)[\w-]+(?= )/g)
        ?.sort(),
    ).toEqual(["controller-0", "etcd-client"]);
  });

  test("does not revert a fix, and opens an issue with the changes, the stacks and the command", () => {
    expect(weekly({ vars, preview: REVERTS_FIX })).toMatchObject(REFUSED);
    expect(runner.posted()).toMatch(
      /^issue create --title main is not deployed to dev .*^ {4}machineType "n2-standard-8" → .*^ {4}update controller-0$.*no certificates are renewed on dev, staging, prod\./ms,
    );
    expect(runner.posted()).toContain(`\n    ${COMMAND}\n`);
  });
});

test.each([
  ["a merge", {}],
  ["that command", { inputs: {} }],
])("%s still deploys main", (_, trigger) => {
  expect(weekly({ preview: REVERTS_FIX, isScheduled: false, ...trigger })).toMatchObject({
    isDeployed: true,
  });
});

test("without changes it passes, and runs verify but not `pulumi up`", () => {
  expect(weekly({ preview: NOTHING })).toMatchObject({ result: "success", isDeployed: false });
  expect(weekly({ preview: NOTHING, failsAt: " verify --" })).toMatchObject(REFUSED);
});

test("its verify leaves a certificate that expires soon to the nightly one", () => {
  weekly({ preview: NOTHING });
  expect(runner.read("checks")).toContain("verify --stack dev --expiry-days 0");
});

describe("after an `up` from main has started a stopped VM", () => {
  const CLEARED = changes(`controller-1${START_CLEARED}`);
  const vm = (...diffReasons: string[]) => ({
    ...step("update", "vm", "controller-1", { old: { desiredStatus: "RUNNING" }, new: {} }),
    diffReasons,
  });
  const applied = (more: object) => ({
    etcd: { appliedVms: { "controller-1": { instanceId: "1", ...more } } },
  });
  const started = {
    previewWithExclusions: json([], CLEARED),
    events: outputsEvent(applied({ wasStarted: true }), applied({})),
  };

  test.each([
    ["without a renewal, and deploys nothing", [], false],
    ["with a renewal", [RENEWED], true],
  ])("it passes %s", (_, renewals, isDeployed) => {
    const preview = json([vm("desiredStatus"), ...renewals], CLEARED);
    expect(weekly({ ...started, preview })).toMatchObject({ result: "success", isDeployed });
    expect(runner.read("previews")).toMatch(/--exclude=\S+::controller-1 /);
  });

  test.each([
    ["the VM has another change", json([vm("desiredStatus", "labels")], CLEARED), "update controller-1"],
    ["the VM has stopped again", json([], changes(`controller-1${WILL_BE_STARTED}`)), "will be started"],
  ])("it still fails if %s", (_, preview, line) => {
    expect(weekly({ ...started, preview, previewWithExclusions: preview })).toMatchObject(REFUSED);
    expect(runner.posted()).toContain(line);
    expect(runner.read("previews")).not.toContain("--exclude");
  });
});

test("a team's copy of a renewed certificate is deployed with it", () => {
  const copy = ownStep("replace", "gcp:secretmanager/secretVersion:SecretVersion", "copy", {
    data: UNKNOWN_VALUE,
  });
  expect(weekly({ preview: json([RENEWED, copy]) })).toMatchObject({ result: "success", isDeployed: true });
});

test.each<[string, Partial<Trigger>, string]>([
  ["changes only a phase", { preview: json([phase("member-0-converge")]) }, "update member-0-converge"],
  [
    "changes only an output",
    { preview: NOTHING, events: outputsEvent({ old: 1, unknown: 1 }, { unknown: UNKNOWN_VALUE }) },
    "change the output old",
  ],
  ["creates a team's resource", { preview: json([ownStep("create", TYPES.vm, "mine")]) }, "create mine"],
  ["unprotects one", { preview: json([ownStep("same", TYPES.vm, "mine")]) }, "change the protection of mine"],
  [
    "hides a change of a phase behind a renewal",
    { preview: RENEWAL, previewWithExclusions: json([phase("member-1-converge")]) },
    "update member-1-converge",
  ],
  [
    "replaces a team's VM because its script has the renewed certificate",
    { preview: json([RENEWED, ownStep("replace", TYPES.vm, "mine", { script: UNKNOWN_VALUE })]) },
    "mine (Instance) is replaced",
  ],
  [
    "signs a certificate with another CA",
    { preview: json([certificate("etcd-pki-kubernetes", { caCertPem: "second" })]) },
    "replace etcd-pki-kubernetes",
  ],
  [
    "replaces a certificate's key",
    {
      preview: json([RENEWED]),
      previewWithExclusions: json([step("replace", "key", "etcd-pki-etcd-client-key")]),
    },
    "replace etcd-pki-etcd-client-key",
  ],
  ["the program refuses", { preview: json([], refusal("  - disks cannot shrink")) }, "disks cannot shrink"],
  [
    "has markup in a name",
    { preview: json([ownStep("create", TYPES.vm, "a\n@all ```")]) },
    "create a @all ```",
  ],
])("a run that %s fails, and its issue lists that", (_, trigger, line) => {
  expect(weekly(trigger)).toMatchObject(REFUSED);
  expect(runner.posted().match(/(?<=^ {4}).*/gm)).toEqual([line, COMMAND]);
});

test.each<[string, Partial<Trigger>, string]>([
  ["the first preview fails", { preview: "" }, "The preview failed"],
  ["the second preview fails", { previewWithExclusions: "" }, "The preview failed"],
  ["Pulumi reports no outputs", { events: "" }, "could not be compared"],
  ["the state cannot be read", { failsAt: "stack export" }, "stack export"],
  ["someone deploys during the preview", { isStateChanging: true }, "has changed the state"],
])("if %s, it renews nothing, and does not advise deploying main", (_, trigger, reason) => {
  expect(weekly({ preview: RENEWAL, ...trigger })).toMatchObject({
    ...REFUSED,
    log: expect.stringContaining(reason),
  });
  expect(runner.posted()).toMatch(/^issue create .*prod is waiting for dev, and gets no changes or renewals/);
  expect(runner.posted()).not.toContain(COMMAND);
});

test("the issue lists at most 60 changes", () => {
  const many = Array.from({ length: 70 }, (_, index) => ownStep("create", TYPES.vm, `vm-${index}`));
  weekly({ preview: json(many) });
  expect(runner.posted()).toContain("    create vm-59\n    and 10 more\n");
});
