import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { OLDEST_PULUMI } from "../../../cli/preflight/access.ts";
import { PHASES } from "../../../core/controller/phases.ts";
import { isOlderThan, parseVersion, type Version } from "../../../core/etcd/version.ts";
import { needs } from "../../needs.ts";
import { envFileAfterInit } from "../../stacks/envFile.ts";

const ROOT = join(import.meta.dirname, "../../..");
const WORKFLOWS = join(ROOT, ".github/workflows");
const ACTION = readFileSync(join(ROOT, ".github/actions/pulumi/action.yml"), "utf8");

interface Step {
  readonly id?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly run?: string;
  readonly with?: Readonly<Record<string, unknown>>;
}

interface Job {
  readonly if?: string;
  readonly uses?: string;
  readonly needs?: string | readonly string[];
  readonly environment?: string;
  readonly "runs-on"?: unknown;
  readonly "timeout-minutes"?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly permissions?: Readonly<Record<string, string>>;
  readonly concurrency?: { readonly group: string; readonly "cancel-in-progress": boolean };
  readonly strategy?: { readonly matrix: { readonly stack: string[] } };
  readonly steps?: readonly Step[];
}

interface Workflow {
  readonly on: object;
  readonly permissions: unknown;
  readonly defaults?: unknown;
  readonly jobs: Readonly<Record<string, Job>>;
}

const texts = new Map(
  readdirSync(WORKFLOWS).map((name) => [name, readFileSync(join(WORKFLOWS, name), "utf8")]),
);
const workflows = new Map([...texts].map(([name, text]) => [name, parse(text) as Workflow]));
const workflow = (name: string) => workflows.get(name) as Workflow;
const jobs = [...workflows].flatMap(([file, { jobs }]) =>
  Object.entries(jobs).map(([name, job]) => [`${file} ${name}`, job] as const),
);
const actionSteps = (parse(ACTION) as { runs: { steps: Step[] } }).runs.steps;
const expression = (name: string) => `\${{ ${name} }}`;
const runs = (job: Job) => (job.steps ?? []).flatMap(({ run }) => (run ? [run] : []));

test.each(jobs)("%s declares its permissions, and may write only what it needs", (name, job) => {
  expect(job.permissions).toBeDefined();
  // These jobs do not log in to Google Cloud.
  const others: Readonly<Record<string, string[]>> = {
    "nightly.yml tell": ["issues"],
    "nightly.yml stacks": [],
    "preview.yml stacks": [],
    "up.yml stacks": [],
    "up-stack.yml tell": ["issues"],
    "up-stack.yml supersede": ["actions"],
  };
  // A job that calls up-stack.yml has to allow what the jobs there need.
  const called = job.uses ? ["actions"] : [];
  const allowed = others[name] ?? [
    ...called,
    "id-token",
    name.startsWith("preview") ? "pull-requests" : "issues",
  ];
  const writes = Object.entries(job.permissions ?? {}).filter(([, value]) => value === "write");
  expect(writes.map(([scope]) => scope).filter((scope) => !allowed.includes(scope))).toEqual([]);
});

test.each([...workflows])("%s grants no permissions by default", (_name, { permissions }) => {
  expect(permissions).toEqual({});
});

test("editing a pull request's description runs the preview again, so that overrides take effect", () => {
  expect(workflow("preview.yml").on).toMatchObject({
    pull_request: { types: expect.arrayContaining(["edited"]) },
  });
});

test.each(["newest-pulumi", "official-plugins"])(
  "%s, which runs unreviewed packages, is never a check of a push or a pull request",
  (name) => expect(Object.keys(workflow(`${name}.yml`).on)).toEqual(["schedule", "workflow_dispatch"]),
);

test("no job runs a fork's code with a token", () => {
  for (const text of texts.values()) expect(text).not.toContain("pull_request_target");
  expect(workflow("preview.yml").jobs).toMatchObject({
    stacks: { if: "github.event.pull_request.head.repo.full_name == github.repository" },
    preview: { needs: "stacks", if: expect.not.stringContaining("(") },
  });
});

test.each(["test", "newest-pulumi", "official-plugins"])(
  "the job %s is read-only and keeps no credentials",
  (name) => {
    const job = workflow(`${name}.yml`).jobs[name] as Job;
    expect([job.permissions, job.environment]).toEqual([{ contents: "read" }, undefined]);
    expect(job.steps?.[0]?.with).toMatchObject({ "persist-credentials": false });
  },
);

test("the login is keyless: no workflow uses a secret or a service account key", () => {
  for (const text of [...texts.values(), ACTION]) {
    expect(text).not.toMatch(/secrets\.|credentials_json/);
  }
  const logins = actionSteps.filter(({ uses }) => uses?.startsWith("google-github-actions/auth@"));
  expect(logins.map(({ with: inputs }) => inputs)).toEqual([
    {
      workload_identity_provider: expression("inputs.workload_identity_provider"),
      service_account: expression("inputs.service_account"),
    },
  ]);
});

const ofStack = (name: string) => expression(`vars[format('${name}_{0}', env.VARIABLE_SUFFIX)]`);

test("each stack has separate service accounts for deploying and for read-only jobs", () => {
  const accounts = jobs.flatMap(([name, job]) =>
    (job.steps ?? [])
      .filter(({ uses }) => uses === "./.github/actions/pulumi")
      .map(({ with: inputs }) => [name, inputs?.service_account]),
  );
  expect(Object.fromEntries(accounts)).toEqual({
    "nightly.yml verify": ofStack("GCP_VERIFY_SERVICE_ACCOUNT"),
    "preview.yml preview": ofStack("GCP_PREVIEW_SERVICE_ACCOUNT"),
    "up-stack.yml up": expression(
      "vars[format('GCP_SAFE_UP_SERVICE_ACCOUNT_{0}', env.VARIABLE_SUFFIX)] || vars[format('GCP_UP_SERVICE_ACCOUNT_{0}', env.VARIABLE_SUFFIX)]",
    ),
  });
});

test("each stack logs in through its own identity pool", () => {
  const providers = jobs.flatMap(([, job]) =>
    (job.steps ?? []).flatMap(({ with: inputs }) => inputs?.workload_identity_provider ?? []),
  );
  expect(providers).toEqual(Array(3).fill(ofStack("GCP_WORKLOAD_IDENTITY_PROVIDER")));
});

test("every job stores the state as the env file does on a laptop", () => {
  const exported = envFileAfterInit("acme").matchAll(/^export (PULUMI_DIY_\w+)=(.*)$/gm);
  const settings = Object.fromEntries([...exported].map(([, name, value]) => [name, value]));
  expect(settings).not.toEqual({});
  const loggedIn = jobs.filter(([, { steps }]) =>
    steps?.some(({ uses }) => uses === "./.github/actions/pulumi"),
  );
  expect(loggedIn.map(([, { env }]) => env)).toMatchObject([settings, settings, settings]);
});

test("every job runs Node.js 26 or later, which the tool needs", () => {
  const steps = [...actionSteps, ...jobs.flatMap(([, job]) => job.steps ?? [])];
  const versions = steps
    .filter(({ uses }) => uses?.startsWith("actions/setup-node@"))
    .map((step) => Number(step.with?.["node-version"]));
  expect(versions).not.toEqual([]);
  expect(Math.min(...versions)).toBeGreaterThanOrEqual(26);
});

test("no script interpolates an expression, which could hold a pull request's text", () => {
  for (const [, job] of jobs) {
    for (const run of runs(job)) expect(run).not.toContain("${{");
  }
});

test("scripts run in Bash, where a pipeline fails if any of its commands fails", () => {
  for (const [name, { jobs, defaults }] of workflows) {
    const hasRuns = Object.values(jobs).some((job) => runs(job).length > 0);
    if (hasRuns) expect([name, defaults]).toEqual([name, { run: { shell: "bash" } }]);
  }
});

test("every npm script that a step runs exists", () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as {
    scripts: Record<string, string>;
  };
  const called = jobs.flatMap(([, job]) =>
    runs(job).flatMap((run) => [...run.matchAll(/npm run (?:--silent )?([\w:]+)/g)]),
  );
  expect(called).not.toEqual([]);
  for (const [, name = ""] of called) expect(scripts).toHaveProperty([name]);
});

test("an environment runs one up at a time, never cancels it, and runs the guard first", () => {
  const up = workflow("up-stack.yml").jobs.up as Job;
  expect(up.environment).toBe(expression("inputs.stack"));
  expect(up.concurrency).toEqual({ group: `up-${expression("inputs.stack")}`, "cancel-in-progress": false });
  const order = runs(up).join("\n");
  const at = (part: string) => order.indexOf(part);
  expect(at("etcd-on-gce guard --stack")).toBeGreaterThan(-1);
  expect(at("pulumi up")).toBeGreaterThan(at("etcd-on-gce guard --stack"));
  expect(at("etcd-on-gce verify")).toBeGreaterThan(at("pulumi up"));
});

test.each(["preview.yml", "up-stack.yml"])("%s compares the keys before it runs Pulumi", (file) => {
  const steps = Object.values(workflow(file).jobs).flatMap(runs);
  expect(steps.find((step) => /^(pulumi|npx) .*--stack/m.test(step))).toMatch(/^npx .*guard --key-only /);
});

test("only up uses its concurrency group, because GitHub drops a queued job when another arrives", () => {
  const groups = jobs.map(([name, { concurrency }]) => [name, concurrency?.group]);
  expect(groups.filter(([, group]) => group?.startsWith("up-")).map(([name]) => name)).toEqual([
    "up-stack.yml up",
  ]);
  expect(groups).toContainEqual(["nightly.yml verify", `nightly-${expression("matrix.stack")}`]);
});

needs("Linux").test.each([
  [0, "verified"],
  [1, "skipped, because up is running and will run verify when it finishes\nskipped=true"],
])("with %i up running, nightly prints `%s`", (running, said) => {
  const [script = ""] = runs(workflow("nightly.yml").jobs.verify as Job).filter((run) => run.includes("gh"));
  const stand = `gh() { [[ "$*" == "run list --workflow up.yml --status in_progress "* ]] && echo ${running}; }; npx() { echo verified; }`;
  // Use a pipe, which can be opened by name.
  const ran = spawnSync("bash", ["--norc", "-eo", "pipefail", "-c", `${stand}\n{\n${script}\n} | cat`], {
    encoding: "utf8",
    env: { ...process.env, GITHUB_STEP_SUMMARY: "/dev/null", GITHUB_OUTPUT: "/dev/stdout" },
  });
  expect(ran).toMatchObject({ status: 0, stdout: `${said}\n`, stderr: "" });
});

test("the job that can cancel runs starts none of the repository's packages", () => {
  const { supersede, up } = workflow("up-stack.yml").jobs;
  const steps = (supersede?.steps ?? []).map(({ uses, run }) => uses?.split("@")[0] ?? run?.split("/")[0]);
  expect([...new Set(steps)]).toEqual(["actions/checkout", "bash .github"]);
  for (const [script] of runs(supersede as Job)
    .join(" ")
    .matchAll(/\.github\S+/g))
    expect(readFileSync(join(ROOT, script), "utf8")).not.toMatch(/^[^#"]*\b(node|npm|npx)\b/m);
  expect([up?.needs, up?.permissions?.actions]).toEqual(["supersede", undefined]);
});

test("a job that runs one of the repository's scripts checks it out first, and may read it", () => {
  const scripted = jobs.filter(([, job]) => runs(job).some((run) => run.includes(".github/scripts/")));
  expect(scripted).not.toEqual([]);
  for (const [name, { steps, permissions }] of scripted) {
    const first = steps?.[0]?.uses?.split("@")[0];
    expect([name, first, permissions?.contents]).toEqual([name, "actions/checkout", "read"]);
  }
});

test("the comment names the pull request's own commit, which reviewers compare, and not the merge commit", () => {
  const step = workflow("preview.yml").jobs.preview?.steps?.find(({ run }) => run?.includes("comment.sh"));
  expect(step).toMatchObject({ env: { HEAD_SHA: expression("github.event.pull_request.head.sha") } });
});

test("the up job's timeout is longer than the time limits of its phases", () => {
  const job = workflow("up-stack.yml").jobs.up as Job;
  const { install, bootstrap, converge, membership } = PHASES;
  const longest = install.limitS + bootstrap.limitS + 7 * converge.limitS + membership.limitS;
  expect((job["timeout-minutes"] ?? 0) * 60).toBeGreaterThan(longest);
});

describe("third-party code in a job", () => {
  const steps = [...jobs.flatMap(([, job]) => job.steps ?? []), ...actionSteps];

  test("actions are pinned to a commit, since a tag can be moved", () => {
    const foreign = steps.flatMap(({ uses }) => (uses && !uses.startsWith("./") ? [uses] : []));
    expect(foreign).not.toEqual([]);
    for (const uses of foreign) expect(uses).toMatch(/^[\w-]+\/[\w-]+@[0-9a-f]{40}$/);
    for (const text of [...texts.values(), ACTION]) {
      for (const [line] of text.matchAll(/uses: \w[^\n]*@.*/g)) expect(line).toMatch(/ # v\d+\.\d+\.\d+$/);
    }
  });

  needs("Linux", "jq").test("the Pulumi CLI has the version of the SDK in the lock file", () => {
    const installs = actionSteps.filter(({ uses }) => uses?.startsWith("pulumi/actions@"));
    expect(installs.map((step) => step.with)).toEqual([
      { "pulumi-version": expression("steps.sdk.outputs.version") },
    ]);
    const { run } = steps.find(({ id }) => id === "sdk") ?? {};
    const env = { ...process.env, GITHUB_OUTPUT: "/dev/stdout" };
    const { stdout } = spawnSync("bash", ["-ec", `{ ${run}; } | cat`], { cwd: ROOT, env, encoding: "utf8" });
    const version = parseVersion(/^version=(.*)$/m.exec(stdout)?.[1] ?? "") as Version;
    expect(isOlderThan(version, OLDEST_PULUMI)).toBe(false);
  });

  test("npm runs no install scripts, since every step can request the job's token", () => {
    const installs = steps.flatMap(({ run }) => [...(run ?? "").matchAll(/npm (?:ci|i|install)\b.*/g)]);
    expect([...new Set(installs.map(([command]) => command))]).toEqual(["npm ci --ignore-scripts"]);
  });
});

const mayBeSelfHosted = jobs.filter(([, job]) => job["runs-on"] && !/^ubuntu-/.test(String(job["runs-on"])));

test("code from a pull request never runs on a self-hosted runner", () => {
  expect(mayBeSelfHosted.map(([name]) => name).filter((name) => /^(preview|test)\.yml/.test(name))).toEqual(
    [],
  );
});

test.each(mayBeSelfHosted)("%s checks a self-hosted runner before it logs in", (_name, { steps = [] }) => {
  const at = steps.findIndex(({ run }) => run === "bash .github/scripts/check-runner.sh");
  expect(steps[at]?.if).toBe("runner.environment == 'self-hosted'");
  expect(at).toBeLessThan(steps.findIndex(({ uses }) => uses === "./.github/actions/pulumi"));
});

test("a preview runs in its stack's environment, so that prod can require a reviewer", () => {
  expect(workflow("preview.yml").jobs.preview?.environment).toBe(`preview-${expression("matrix.stack")}`);
});
