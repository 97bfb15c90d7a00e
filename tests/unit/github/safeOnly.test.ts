import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { DELETES_ALL_DATA, REMOVES_MEMBERS } from "../../../core/plan/losses";
import { MAY_STAY_DOWN } from "../../../core/plan/messages";
import { WRITES_LOST } from "../../../core/plan/restore";
import { needs } from "../../needs";
import { changes, type Diagnostic, preview, refusal, stack, step } from "../cli/guard/steps";
import { checkoutWithCompiledTool } from "../compiled";
import { read } from "../repository";
import { evaluate, LOGIN, type Step } from "./fakeGitHub";

// Runs the jobs that preview and deploy a stack, with the real guard, in a repository without required reviewers.

const { test } = needs("Linux", "jq");
const CHECKOUT = checkoutWithCompiledTool();

type Variables = Readonly<Record<string, string>>;

/** The recorded previews are of this stack. GitHub ignores the case of a variable's name. */
const STACK = "lab";
const COMMON = { GCP_WORKLOAD_IDENTITY_PROVIDER_lab: "pool", PULUMI_BACKEND_URL_lab: "gs://state" };
const SAFE_ONLY = { ...COMMON, GCP_SAFE_UP_SERVICE_ACCOUNT_lab: "etcd-up" };
const REVIEWED = { ...COMMON, GCP_UP_SERVICE_ACCOUNT_lab: "etcd-up" };
const OVERRIDE = "etcd-guard-allow: lab open-to-world:etcd-network-ssh:22@0.0.0.0/0";
const BY_HAND = "https://github.com/us/etcd/blob/ours/docs/operate/production.md#deploy-prod-by-hand";
/** These need a stack's state or a cluster, and have tests of their own. */
const LEFT_OUT = /--key-only|--silent verify|renewal-issue|check-tip|check-runner/;

let directory: string;
const file = (name: string) => join(directory, name);
const text = (name: string) => (existsSync(file(name)) ? readFileSync(file(name), "utf8") : "");
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "safe-only-"));
  const gh = `for arg; do case "$arg" in body=@*) cp "\${arg#body=@}" "${file("posted")}" ;; esac; done
case "$*" in *--method*) ;; */comments) echo "[]" ;; *) echo '${JSON.stringify({ body: OVERRIDE })}' ;; esac`;
  writeFileSync(file("gh"), `#!/bin/sh\n${gh}\n`, { mode: 0o755 });
  writeFileSync(file("pulumi"), `#!/bin/sh\ncat "${file("recorded")}"\n`, { mode: 0o755 });
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Runs a job's steps until one fails. Of the login, only the check of the variables runs, and `up` is only noted. */
function runJob(workflow: string, name: string, vars: Variables, recorded = "") {
  writeFileSync(file("recorded"), recorded);
  const job = parse(read(`.github/workflows/${workflow}`)).jobs[name];
  const context = {
    vars,
    matrix: { stack: STACK },
    inputs: { stack: STACK },
    steps: { setup: { outputs: {} } },
    github: { token: "token", event: { pull_request: { number: 7, head: { sha: "head" } } } },
  };
  const filledIn = (values: Variables = {}): Variables =>
    Object.fromEntries(
      Object.entries(values).map(([key, value]) => [
        key,
        value.startsWith("${{") ? String(evaluate(value, context) ?? "") : value,
      ]),
    );
  const env = filledIn(job.env);
  const result = { status: 0 as number | null, output: "", account: "", isDeployed: false };
  for (const one of job.steps as Step[]) {
    if (result.status !== 0 || LEFT_OUT.test(one.run ?? "")) continue;
    if (!evaluate(one.if ?? "true", { ...context, env })) continue;
    let [run, own] = [one.run, filledIn(one.env)];
    if (one.uses === LOGIN) {
      const { account_kind = "", workload_identity_provider = "", service_account = "" } = filledIn(one.with);
      run = ".github/scripts/check-variables.sh";
      own = {
        ACCOUNT_KIND: account_kind,
        PROVIDER: workload_identity_provider,
        SERVICE_ACCOUNT: service_account,
      };
      result.account = service_account;
    }
    if (run?.includes("pulumi up")) result.isDeployed = true;
    else if (run) {
      const { status, stdout, stderr } = runScript(run, { ...env, ...own });
      Object.assign(result, { status, output: result.output + stdout + stderr });
    }
  }
  return result;
}

function runScript(script: string, env: Variables) {
  return spawnSync("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", script], {
    cwd: CHECKOUT,
    encoding: "utf8",
    env: {
      ...process.env,
      PATH: `${directory}:${process.env.PATH}`,
      RUNNER_TEMP: directory,
      GITHUB_STEP_SUMMARY: file("summary"),
      GITHUB_EVENT_NAME: "push",
      GITHUB_SERVER_URL: "https://github.com",
      GITHUB_REPOSITORY: "us/etcd",
      GITHUB_SHA: "ours",
      GITHUB_RUN_ID: "100",
      ...env,
    },
  });
}

const deploy = (vars: Variables, recorded: string) => runJob("up-stack.yml", "up", vars, recorded);
const previewWith = (...diagnostics: Diagnostic[]) =>
  JSON.stringify(preview([stack(), step("update", "vm", "controller-0")], ...diagnostics));
const OPENS_SSH = read("tests/previews/open-to-world.json");

describe("the deployment", () => {
  test.each([
    ["Safe.", previewWith(changes("certificates are renewed"))],
    ["Safe: nothing changes.", read("tests/previews/nothing.json")],
  ])("goes on after `%s`", (verdict, recorded) => {
    expect(deploy(SAFE_ONLY, recorded)).toMatchObject({ status: 0, account: "etcd-up", isDeployed: true });
    expect(text("summary")).toContain(verdict);
  });

  test.each([
    ["Take a second look", previewWith(changes(`this run ${REMOVES_MEMBERS}: ✅ **Safe.**`))],
    ["deletes all of the cluster", previewWith(changes(`this run ${DELETES_ALL_DATA}: controller-0`))],
    ["This run discards data", previewWith(changes(`a backup is restored, and ${WRITES_LOST}`))],
    ["A member may stay down", previewWith({ severity: "warning", message: `it is off, ${MAY_STAY_DOWN}` })],
    ["Unsafe: the program refuses", previewWith(refusal("no"))],
    ["Unsafe: the guard refuses", OPENS_SSH],
    ["Nothing was judged", ""],
  ])("stops at `%s`, with the report and the way to deploy by hand", (verdict, recorded) => {
    const { status, output, isDeployed } = deploy(SAFE_ONLY, recorded);
    expect([status, isDeployed]).toEqual([1, false]);
    for (const shown of [output, text("summary")])
      expect(shown).toMatch(new RegExp(`${verdict}.*Deploy prod by hand.*${BY_HAND}`, "s"));
  });

  test("takes an override only where a reviewer approves the job", () => {
    expect(deploy(REVIEWED, OPENS_SSH)).toMatchObject({ status: 0, isDeployed: true });
    expect(deploy({ ...REVIEWED, ...SAFE_ONLY }, OPENS_SSH)).toMatchObject({ status: 1, isDeployed: false });
  });

  test("cannot log in if the variable is missing, and warns against setting the other one by hand", () => {
    expect(deploy(COMMON, previewWith())).toMatchObject({
      status: 1,
      account: "",
      isDeployed: false,
      output: expect.stringMatching(/Run init --github for lab.*instead of setting it yourself/),
    });
  });
});

describe("the pull request's check", () => {
  test("does not log in, and says that there is no preview", () => {
    const afterDowngrade = { ...SAFE_ONLY, GCP_PREVIEW_SERVICE_ACCOUNT_lab: "etcd-preview" };
    expect(runJob("preview.yml", "preview", afterDowngrade)).toMatchObject({ status: 0, account: "" });
    expect(text("posted")).toBe(text("summary"));
    expect(text("posted")).toMatch(new RegExp(`Not previewed.*${BY_HAND}`, "s"));
  });

  test("begins its comment like the guard's, which it therefore replaces", () => {
    const headOf = (vars: Variables) => {
      rmSync(file("comment.md"), { force: true });
      runJob("preview.yml", "preview", vars, OPENS_SSH);
      return text("comment.md").split("\n").slice(0, 3);
    };
    const ofGuard = headOf({ ...COMMON, GCP_PREVIEW_SERVICE_ACCOUNT_lab: "etcd-preview" });
    expect([ofGuard[2], headOf(SAFE_ONLY)]).toEqual([expect.stringContaining("`lab`"), ofGuard]);
  });

  test("fails if the variable is missing", () => {
    expect(runJob("preview.yml", "preview", COMMON)).toMatchObject({
      status: 1,
      output: expect.stringContaining("is not set"),
    });
  });
});
