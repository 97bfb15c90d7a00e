import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { main } from "../../../cli/main.ts";
import { LIST_FILE, readStackList } from "../../../cli/workflows/stackList.ts";
import { isUpWorkflowCurrent, renderUpWorkflow, UP_WORKFLOW } from "../../../cli/workflows/upWorkflow.ts";
import { captureOutput } from "../../captureOutput.ts";
import { manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { ROOT, read } from "../repository.ts";
import { Runner } from "./runner.ts";

const NOTHING = read("tests/previews/nothing.json");
const deployed = (...stacks: string[]) => stacks.map((stack) => ({ stack, deploy: true }));

test("this repository's up.yml follows from its list", () => {
  expect(isUpWorkflowCurrent(ROOT, readStackList(ROOT))).toBe(true);
});

needs("Linux", "jq").describe("the workflows", () => {
  const runner = new Runner(["dev", "staging", "prod", "prod-eu", "QA.2"]);
  /** The variables that `init` sets. On Pro and Team, it limits the reviewed stacks to safe changes. */
  const varsOf = (stacks: readonly string[], plan: string) =>
    Object.fromEntries(
      stacks.flatMap((stack) => {
        const kinds = plan === "Team" && stack !== "dev" ? ["SAFE_UP"] : ["PREVIEW", "UP"];
        const accounts = [...kinds, "VERIFY"].map((kind) => [`GCP_${kind}_SERVICE_ACCOUNT_${stack}`, kind]);
        return [[`GCP_WORKLOAD_IDENTITY_PROVIDER_${stack}`, "pool"], ...accounts];
      }),
    );
  const resultsOf = (workflow: string, vars: Record<string, string>) => {
    const { jobs, changes } = runner.run(workflow, { stack: "prod", vars });
    return [...Object.values(jobs).map(({ result }) => result), ...changes.map((one) => one.slice(0, 12))];
  };

  test("with no stack, they succeed and do nothing, whatever other variables there are", () => {
    runner.list([]);
    const results = ["preview.yml", "up.yml", "nightly.yml"].map((one) => resultsOf(one, { OTHER: "x" }));
    expect(results).toEqual([["success", "skipped"], ["success"], ["success", "skipped", "skipped"]]);
  });

  test("with no stack but with our variables, as in a fork that has missed its upgrade step, they fail", () => {
    runner.list([]);
    const vars = varsOf(["prod"], "Team");
    expect(["preview.yml", "up.yml", "nightly.yml"].map((one) => resultsOf(one, vars))).toEqual([
      ["failure", "skipped"],
      ["failure"],
      ["failure", "skipped", "success", "issue create"],
    ]);
  });

  describe.each(["Team", "Enterprise"])("on the %s plan", (plan) => {
    test.each([[["prod"]], [["dev", "staging", "prod"]]])("they serve %j, in that order", (stacks) => {
      runner.list(deployed(...stacks));
      const trigger = { stack: "prod", vars: varsOf(stacks, plan), preview: NOTHING };
      expect(runner.deployAll(trigger)).toEqual({ deployed: stacks, isGreen: true });
      const { preview } = runner.run("preview.yml", trigger).jobs;
      expect(preview).toMatchObject({ result: "success", matrix: stacks, environment: "preview-prod" });
      expect(preview?.login?.account).toBe(plan === "Team" ? undefined : "PREVIEW");
      expect(runner.run("nightly.yml", trigger).jobs.verify).toMatchObject({
        result: "success",
        matrix: stacks,
      });
    });
  });

  test.each([
    ["prod-eu", "prod_eu", "Team"],
    ["QA.2", "QA_2", "Enterprise"],
  ])("they serve %s with the variables that end in %s, on the %s plan", (stack, suffix, plan) => {
    runner.list(deployed("prod", stack));
    const env = `export PROJECT=${stack}-project\nexport PULUMI_BACKEND_URL=gs://own\nexport RUNNER_LABEL=own\n`;
    runner.commit(`Pulumi.${stack}.env`, env);
    const trigger = { stack, vars: varsOf([suffix], plan), preview: NOTHING };
    const isSafeOnly = plan === "Team";
    expect(runner.run("up-stack.yml", trigger).jobs.up).toMatchObject({
      ...{ result: "success", isDeployed: true, environment: stack, runsOn: "own" },
      login: { account: isSafeOnly ? "SAFE_UP" : "UP", backend: "gs://own" },
    });
    // Only the limit to safe changes asks the guard for this report.
    expect(runner.read("report.json") !== "").toBe(isSafeOnly);
    expect(runner.run("preview.yml", trigger).jobs.preview).toMatchObject({
      ...{ result: "success", environment: `preview-${stack}` },
      login: isSafeOnly ? undefined : { account: "PREVIEW" },
    });
    expect(runner.run("nightly.yml", trigger).jobs.verify).toMatchObject({
      ...{ result: "success", environment: `verify-${stack}`, runsOn: "own" },
      login: { account: "VERIFY" },
    });
  });

  test("a missing variable is named as GitHub spells it", () => {
    const { verify } = runner.run("nightly.yml", { stack: "prod-eu", vars: {} }).jobs;
    expect(verify?.log).toContain("GCP_VERIFY_SERVICE_ACCOUNT_PROD_EU is not set");
  });

  test("a failed deployment holds back every later stack", () => {
    const trigger = { vars: varsOf(["dev", "staging", "prod"], "Enterprise"), preview: NOTHING };
    expect(runner.deployAll(trigger, "staging")).toEqual({ deployed: ["dev"], isGreen: false });
  });

  test("a stack that is only checked gets neither a preview nor a deployment", () => {
    runner.list([{ stack: "prod", deploy: false }]);
    const trigger = { stack: "prod", vars: varsOf(["prod"], "Enterprise") };
    expect(runner.deployAll(trigger)).toEqual({ deployed: [], isGreen: true });
    expect(resultsOf("preview.yml", trigger.vars)).toEqual(["success", "skipped"]);
    expect(runner.run("nightly.yml", trigger).jobs.verify).toMatchObject({
      result: "success",
      matrix: ["prod"],
    });
  });

  test("if up.yml has not been regenerated, each workflow says how, and no unlisted stack is deployed", () => {
    runner.commit(LIST_FILE, JSON.stringify([{ stack: "prod", deploy: false }]));
    const trigger = { stack: "prod", vars: varsOf(["prod"], "Enterprise") };
    const failed = { result: "failure", log: expect.stringContaining("npx --no etcd-on-gce workflows") };
    expect(runner.run("preview.yml", trigger).jobs).toMatchObject({
      stacks: failed,
      preview: { result: "skipped" },
    });
    expect(runner.run("nightly.yml", trigger).jobs).toMatchObject({ verify: failed });
    expect(runner.run("up-stack.yml", trigger).jobs).toMatchObject({
      supersede: failed,
      up: { result: "skipped" },
    });
  });

  test.each([
    ...["", "{}", '["prod"]', '[{ "stack": "a b", "deploy": true }]', '[{ "stack": "prod" }]'],
    ...[["prod-eu", "Prod_eu"], ["Preview-prod"], ["verify-prod"]].map((names) =>
      JSON.stringify(deployed(...names)),
    ),
  ])("the list %j fails before any job logs in", (text) => {
    runner.commit(LIST_FILE, text);
    expect(resultsOf("nightly.yml", {}).slice(0, 2)).toEqual(["failure", "skipped"]);
  });
});

describe("the command `workflows`", () => {
  let dir: string;
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "stack-list-"));
    mkdirSync(join(dir, ".github/workflows"), { recursive: true });
    writeFileSync(join(dir, "Pulumi.yaml"), "name: etcd\n");
    for (const stack of ["dev", "2nd", "prod"]) writeFileSync(join(dir, `Pulumi.${stack}.yaml`), "");
  });
  afterEach(() => rmSync(dir, { recursive: true }));
  const run = (list: string, ...flags: string[]) => {
    writeFileSync(join(dir, LIST_FILE), list);
    return captureOutput(() => main(["workflows", "--cwd", dir, ...flags]));
  };
  const THREE = JSON.stringify(deployed("dev", "2nd", "prod"));

  test("regenerates up.yml, also from a list that Windows has saved, and the check then passes", async () => {
    expect(await run(THREE, "--check")).toMatchObject({ result: 1 });
    expect(await run(`\ufeff${THREE}\r\n`)).toMatchObject({
      stdout: expect.stringContaining("dev, then 2nd, then prod"),
    });
    expect(await run(THREE, "--check")).toMatchObject({ result: 0 });
    writeFileSync(join(dir, UP_WORKFLOW), `${readFileSync(join(dir, UP_WORKFLOW))}  page: {}\n`);
    expect(await run(THREE, "--check")).toMatchObject({ result: 1 });
  });

  test.each([
    ['[{ "stack": "prod", "deploy": true },]', /JSON/],
    ['[{ "stack": "prod", "deploy": "no" }]', /boolean.*\n.*\[0\]\.deploy/],
    ['[{ "stack": "a b", "deploy": true }]', /letters, digits/],
    [
      JSON.stringify(deployed("prod-eu", "Prod_eu")),
      /prod-eu and Prod_eu would share the variables .*_PROD_EU/,
    ],
    [JSON.stringify(deployed("preview-prod")), /preview- or verify-/],
    [JSON.stringify(deployed("prod", "prod")), /only once/],
  ])("names the mistake in %s", async (list, mistake) => {
    expect(await run(list)).toMatchObject({ result: 1, stderr: expect.stringMatching(mistake) });
  });

  test("gives each stack a job of its own, whose ID is its name wherever that is possible", () => {
    const { jobs } = parse(renderUpWorkflow(deployed("my_dev", "2nd", "stack-2nd", "QA.2")));
    expect(Object.keys(jobs)).toEqual(["my_dev", "stack-2nd", "stack_2nd", "QA_2"]);
  });

  test.each([[[]], [["--check"]]])("with %j, refuses a stack that has no file", async (flags) => {
    expect(await run(JSON.stringify(deployed("dve", "prod")), ...flags)).toMatchObject({
      result: 1,
      stderr: expect.stringMatching(/lists dve, but there is no Pulumi\.dve\.yaml.*2nd, dev, prod/),
    });
    expect(existsSync(join(dir, UP_WORKFLOW))).toBe(false);
  });

  const actionlint = () =>
    spawnSync(join(ROOT, "lab/toolchain/steps/actionlint.sh"), ["path"], { encoding: "utf8" }).stdout.trim();
  const isBuilt = { what: "actionlint, which `npm run check` builds", isMet: () => existsSync(actionlint()) };
  needs("Linux", isBuilt).test(
    "writes a workflow that actionlint accepts, as it does the manual's",
    async () => {
      const stacks = ["dev", "2nd", "stack-2nd", "prod-eu", "QA.2"];
      for (const stack of stacks) writeFileSync(join(dir, `Pulumi.${stack}.yaml`), "");
      expect(await run(JSON.stringify(deployed(...stacks)))).toMatchObject({ result: 0 });
      writeFileSync(join(dir, ".github/workflows/up-stack.yml"), read(".github/workflows/up-stack.yml"));
      writeFileSync(join(dir, "own.yml"), manualBlock("own-workflow"));
      mkdirSync(join(dir, ".git"));
      expect(spawnSync(actionlint(), [UP_WORKFLOW, "own.yml"], { cwd: dir, encoding: "utf8" })).toMatchObject(
        { status: 0, stdout: "" },
      );
    },
  );
});
