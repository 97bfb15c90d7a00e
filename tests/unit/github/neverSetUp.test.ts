import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { needs } from "../../needs";
import { SHIPPED_STACKS } from "../../stacks";
import { ROOT, read } from "../repository";
import { evaluate, stepsOf } from "./fakeGitHub";

const { test } = needs("Linux");

const jobsOf = (workflow: string) => parse(read(`.github/workflows/${workflow}`)).jobs;

let checkout: string;
beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "never-set-up-"));
  symlinkSync(join(ROOT, ".github"), join(checkout, ".github"));
  copyFileSync(join(ROOT, "Pulumi.lab.yaml"), join(checkout, "Pulumi.lab.yaml"));
  for (const file of ["Pulumi.dev.yaml", "Pulumi.prod.yaml"])
    copyFileSync(join(SHIPPED_STACKS, file), join(checkout, file));
});
afterEach(() => rmSync(checkout, { recursive: true }));

/** Runs a job's check, and returns the steps that GitHub would start after it. */
function start(workflow: string, job: string, vars: Record<string, string> = {}) {
  const all = stepsOf(workflow, job);
  const at = all.findIndex(({ id }) => id === "setup");
  const { run = "exit 9", env = {} } = all[at] ?? {};
  const outputFile = join(checkout, "output");
  writeFileSync(outputFile, "");
  const { status, stdout } = spawnSync("bash", ["--norc", "-c", run], {
    cwd: checkout,
    encoding: "utf8",
    env: {
      PATH: process.env.PATH,
      HAS_VARIABLES: String(evaluate(env.HAS_VARIABLES ?? "''", { vars })),
      GITHUB_OUTPUT: outputFile,
      GITHUB_SERVER_URL: "https://github.com",
      GITHUB_REPOSITORY: "us/etcd",
      GITHUB_SHA: "ours",
    },
  });
  const outputs = Object.fromEntries(
    (readFileSync(outputFile, "utf8").match(/.+/g) ?? []).map((line) => line.split("=")),
  );
  const steps = {
    setup: { outputs },
    tip: { outcome: "skipped" },
    guard: { outcome: "skipped" },
    verify: { outputs: {} },
  };
  const context = { steps, vars, env: {}, inputs: { stack: "dev" } };
  const later = all.slice(at + 1).filter((step) => evaluate(step.if ?? "true", context));
  return { status, stdout, later, context };
}

const VARIABLES = [
  ...read(".github/workflows/up-stack.yml")
    .concat(read(".github/workflows/nightly.yml"))
    .matchAll(/format\('(\w+)_\{0\}'/g),
];
const NAMES = [...new Set(VARIABLES.map(([, name]) => `${name}_PROD`))];

describe.each([
  ["preview.yml", "preview"],
  ["nightly.yml", "verify"],
  ["up-stack.yml", "up"],
])("%s", (workflow, job) => {
  const expectToGoOn = ({ status, stdout, later }: ReturnType<typeof start>) => {
    expect([status, stdout]).toEqual([0, ""]);
    expect(later).toContainEqual(expect.objectContaining({ uses: "./.github/actions/pulumi" }));
  };

  test("ends with a link to the setup if nothing is set up, whatever other variables there are", () => {
    expect(start(workflow, job, { RUNNER_GROUP: "shared", PULUMI_BACKEND_URL: "gs://other" })).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(
        /^::notice::.* https:.*\/docs\/operate\/github-actions\.md#set-it-up-once\n$/,
      ),
      later: [],
    });
  });

  test.each(NAMES)("goes on if only %s is set", (name) => {
    expectToGoOn(start(workflow, job, { [name]: "value" }));
  });

  test.each(["config:\n  gcp:project: p\n", 'config: { "gcp:project": p }\n'])(
    "goes on if any stack has %j",
    (settings) => {
      writeFileSync(join(checkout, "Pulumi.staging.yaml"), settings);
      expectToGoOn(start(workflow, job));
    },
  );

  test("fails if it cannot read a stack's settings", () => {
    mkdirSync(join(checkout, "Pulumi.staging.yaml"));
    const { status, context } = start(workflow, job);
    expect([status === 0, context.steps.setup.outputs]).toEqual([false, {}]);
  });
});

test("nightly opens no issue if nothing is set up", () => {
  const { verify, tell } = jobsOf("nightly.yml");
  const tells = (vars: Record<string, string>) => {
    const skipped = evaluate(verify.outputs.skipped, start("nightly.yml", "verify", vars).context);
    return evaluate(tell.if, { needs: { verify: { result: "success", outputs: { skipped } } } });
  };
  expect([tells({}), tells({ GCP_VERIFY_SERVICE_ACCOUNT_DEV: "etcd-verify" })]).toEqual([false, true]);
});
