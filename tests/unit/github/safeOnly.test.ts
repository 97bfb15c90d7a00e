import { parse } from "yaml";
import { TYPES } from "../../../cli/guard/changes.ts";
import { DELETES_ALL_DATA, REMOVES_MEMBERS } from "../../../core/plan/losses.ts";
import { MAY_STAY_DOWN } from "../../../core/plan/messages.ts";
import { WRITES_LOST } from "../../../core/plan/restore.ts";
import { needs } from "../../needs.ts";
import { changes, type Diagnostic, ownStep, preview, refusal, stack, step } from "../cli/guard/steps.ts";
import { read } from "../repository.ts";
import { type Ran, Runner, type Trigger } from "./runner.ts";

// Runs the jobs that preview and deploy a stack, with the real guard, in a repository without required reviewers.

const { test } = needs("Linux", "jq");
/** The recorded previews are of this stack. */
const STACK = "lab";
const runner = new Runner([STACK]);

type Variables = Trigger["vars"];

const COMMON = { GCP_WORKLOAD_IDENTITY_PROVIDER_lab: "pool" };
const SAFE_ONLY = { ...COMMON, GCP_SAFE_UP_SERVICE_ACCOUNT_lab: "etcd-up" };
const REVIEWED = { ...COMMON, GCP_UP_SERVICE_ACCOUNT_lab: "etcd-up" };
const OVERRIDE = "etcd-guard-allow: lab open-to-world:etcd-network-ssh:22@0.0.0.0/0";
const BY_HAND = "https://github.com/us/etcd/blob/ours/docs/operate/github-actions.md#deploy-prod-by-hand";
const DEPLOYED = { result: "success", isDeployed: true };
const REFUSED = { result: "failure", isDeployed: false };

function deploy(vars: Variables, recorded: string, more: Partial<Trigger> = {}): Ran | undefined {
  const trigger = { stack: STACK, vars, preview: recorded, github: { description: OVERRIDE }, ...more };
  return runner.run("up-stack.yml", { ...trigger, neverStarted: { supersede: "success" } }).jobs.up;
}

const previewWith = (...diagnostics: Diagnostic[]) =>
  JSON.stringify(preview([stack(), step("update", "vm", "controller-0")], ...diagnostics));
const OPENS_SSH = read("tests/previews/open-to-world.json");
const LOSS = "this run closes etcd to some API servers: port 2379 closes to 10.0.0.0/8";
const CLOSES_RANGE = previewWith(changes(LOSS));
const APPROVED = { inputs: { approve: "lab@ours" } };

describe("the deployment", () => {
  test.each([
    ["Safe.", previewWith(changes("certificates are renewed"))],
    ["Safe: nothing changes.", read("tests/previews/nothing.json")],
  ])("goes on after `%s`", (verdict, recorded) => {
    expect(deploy(SAFE_ONLY, recorded)).toMatchObject({ ...DEPLOYED, login: { account: "etcd-up" } });
    expect(runner.read("summary")).toContain(verdict);
  });

  const withLoss = (line: string) => previewWith(changes(LOSS, line));
  const leftover = [step("delete", "vm", "controller-3"), step("delete", "disk", "controller-3-data")];
  test.each([
    ["and removes members", withLoss(`this run ${REMOVES_MEMBERS}: ✅ **Safe.**`)],
    ["removes members", JSON.stringify(preview([stack(), ...leftover], changes(LOSS)))],
    ["replaces data disks", withLoss("this run replaces data disks: controller-0")],
    ["deletes all of the cluster", withLoss(`this run ${DELETES_ALL_DATA}: controller-0`)],
    ["This run discards data", withLoss(`a backup is restored, and ${WRITES_LOST}`)],
    ["A member may stay down", previewWith(changes(LOSS), { severity: "warning", message: MAY_STAY_DOWN })],
    ["Unsafe: the program refuses", previewWith(changes(LOSS), refusal("no"))],
    ["Unsafe: the guard refuses", OPENS_SSH],
    ["Incomplete", previewWith(changes(LOSS), { severity: "error", message: "no" })],
    ["Nothing was judged", ""],
  ])(
    "stops at `%s` despite an approval, with the report and the way to deploy by hand",
    (verdict, recorded) => {
      const job = deploy(SAFE_ONLY, recorded, APPROVED);
      expect(job).toMatchObject(REFUSED);
      for (const shown of [job?.log, runner.read("summary")]) {
        expect(shown).toMatch(new RegExp(`${verdict}.*${BY_HAND}`, "s"));
        expect(shown).not.toContain("gh workflow run");
      }
    },
  );

  test("takes an override, or a loss without an input, only where a reviewer approves the job", () => {
    expect(deploy(REVIEWED, OPENS_SSH)).toMatchObject(DEPLOYED);
    expect(deploy(REVIEWED, CLOSES_RANGE)).toMatchObject(DEPLOYED);
    expect(deploy({ ...REVIEWED, ...SAFE_ONLY }, OPENS_SSH)).toMatchObject(REFUSED);
  });

  test("stops if the stack's file names another key than its state", () => {
    expect(deploy(REVIEWED, previewWith(), { failsAt: "--key-only" })).toMatchObject(REFUSED);
  });

  test("cannot log in if the variable is missing, and warns against setting the other one by hand", () => {
    expect(deploy(COMMON, previewWith())).toMatchObject({
      ...REFUSED,
      login: undefined,
      log: expect.stringMatching(/Run init --github for lab.*instead of setting it yourself/),
    });
  });
});

describe("a change outside the cluster", () => {
  const deletesVm = ownStep("delete", TYPES.vm, "cp-0");
  const allowsInternal = ownStep("create", TYPES.firewall, "allow-internal", {
    allows: [{ protocol: "tcp" }],
    sourceRanges: ["10.240.0.0/24"],
  });

  test.each([
    ["that deletes a VM", preview([stack(), deletesVm])],
    ["that opens etcd's ports", preview([stack(), allowsInternal])],
    [
      "that denies traffic to the controllers",
      preview([stack(), ownStep("create", TYPES.firewall, "deny-all", { denies: [{ protocol: "all" }] })]),
    ],
    ["together with a loss by a setting", preview([stack(), deletesVm, allowsInternal], changes(LOSS))],
  ])("%s is deployed only with an approval", (_, json) => {
    const job = deploy(SAFE_ONLY, JSON.stringify(json));
    expect(job).toMatchObject({ ...REFUSED, log: expect.stringContaining("approve=lab@ours") });
    expect(deploy(SAFE_ONLY, JSON.stringify(json), APPROVED)).toMatchObject(DEPLOYED);
  });
});

describe("a loss by a setting", () => {
  test("is deployed by the command that the failed job prints", () => {
    const job = deploy(SAFE_ONLY, CLOSES_RANGE);
    expect(job).toMatchObject(REFUSED);
    const [command = "", name = "", value = ""] =
      /gh workflow run up\.yml --repo us\/etcd --raw-field (\w+)=([^`]+)/.exec(runner.read("summary")) ?? [];
    expect(job?.log).toContain(command);
    expect(parse(read(".github/workflows/up.yml")).on.workflow_dispatch.inputs).toHaveProperty([name]);

    expect(deploy(SAFE_ONLY, CLOSES_RANGE, { inputs: { [name]: value } })).toMatchObject(DEPLOYED);
    expect(runner.read("summary")).toMatch(/Take a second look.*alice has approved/s);
  });

  test.each(["lab@older", "dev@ours", "*", "lab@ours\n::notice::$(echo ran)"])(
    "is not approved by the input %j, which is never printed",
    (approve) => {
      const job = deploy(SAFE_ONLY, CLOSES_RANGE, { inputs: { approve } });
      expect(job).toMatchObject({
        ...REFUSED,
        log: expect.stringMatching(/approval is not for lab.*=lab@ours`/),
      });
      expect(job?.log).not.toMatch(/older|dev@|notice/);
    },
  );

  test("is not deployed if main has moved on since the approval", () => {
    expect(deploy(SAFE_ONLY, CLOSES_RANGE, { ...APPROVED, github: { tip: "newer" } })).toMatchObject({
      ...REFUSED,
      login: undefined,
    });
  });
});

describe("the pull request's check", () => {
  const check = (vars: Variables) => runner.run("preview.yml", { stack: STACK, vars, preview: OPENS_SSH });

  test("does not log in, and says that there is no preview", () => {
    const { jobs, changes } = check({ ...SAFE_ONLY, GCP_PREVIEW_SERVICE_ACCOUNT_lab: "etcd-preview" });
    expect(jobs.preview).toMatchObject({ result: "success", login: undefined });
    expect(changes).toEqual([expect.stringMatching(/POST .*body=@.*comment\.md\.posted$/)]);
    expect(runner.read("comment.md.posted")).toBe(runner.read("summary"));
    expect(runner.read("summary")).toMatch(new RegExp(`Not previewed.*${BY_HAND}`, "s"));
  });

  test("begins its comment like the guard's, which it therefore replaces", () => {
    const headOf = (vars: Variables) => {
      check(vars);
      return runner.read("comment.md").split("\n").slice(0, 3);
    };
    const ofGuard = headOf({ ...COMMON, GCP_PREVIEW_SERVICE_ACCOUNT_lab: "etcd-preview" });
    expect([ofGuard[2], headOf(SAFE_ONLY)]).toEqual([expect.stringContaining("`lab`"), ofGuard]);
  });

  test("fails if the variable is missing", () => {
    expect(check(COMMON).jobs.preview).toMatchObject({
      result: "failure",
      log: expect.stringContaining("is not set"),
    });
  });
});
