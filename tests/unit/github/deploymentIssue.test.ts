import { needs } from "../../needs.ts";
import { read } from "../repository.ts";
import { BOT, type Issue, runSteps, stepsOf } from "./fakeGitHub.ts";
import { Runner, type Trigger } from "./runner.ts";

const { test } = needs("Linux", "jq");
const runner = new Runner(["dev", "prod"]);

const OPEN: Issue = { number: 7, title: "main is not deployed to prod", state: "open", author: BOT };
const OF_DEV: Issue = { ...OPEN, number: 8, title: "main is not deployed to dev" };
const CREATED = [
  expect.stringMatching(/^issue create --title main is not deployed to prod --body .*runs\/100$/),
];
const NOTHING = read("tests/previews/nothing.json");
const NEWER = { tip: "newer" };

/** Returns the changes to the issues. */
function deploy(trigger: Partial<Trigger>, stack = "prod"): string[] {
  const vars = {
    [`GCP_WORKLOAD_IDENTITY_PROVIDER_${stack}`]: "pool",
    [`GCP_SAFE_UP_SERVICE_ACCOUNT_${stack}`]: "up",
  };
  return runner.run("up-stack.yml", { stack, vars, preview: NOTHING, ...trigger }).changes;
}

test.each<[string, Partial<Trigger>]>([
  ["the guard refuses the change", { preview: read("tests/previews/open-to-world.json") }],
  ["a variable is missing", { vars: {} }],
  ["pulumi up fails", { failsAt: "pulumi up" }],
  ["verify finds a problem afterwards", { failsAt: " verify --" }],
  ["the job is rejected", { neverStarted: { up: "failure" } }],
  ["the job never gets a runner", { neverStarted: { up: "cancelled" } }],
  ["someone cancels the tip's run", { neverStarted: { up: "cancelled" }, isCancelled: true }],
  ["a manual run is rejected", { inputs: {}, neverStarted: { up: "failure" } }],
  ["the first job fails", { neverStarted: { supersede: "failure" } }],
  ["someone has disabled the workflow", { github: { upState: "disabled_manually" } }],
  ["GitHub does not name the tip", { github: { tip: undefined } }],
])("an issue is opened if %s", (_, trigger) => {
  expect(deploy(trigger)).toEqual(CREATED);
});

test("an issue is opened if a deployment fails after main has moved on", () => {
  const values = { "inputs.stack": "prod", "needs.up.result": "failure", "needs.up.outputs.was_tip": "true" };
  expect(runSteps(stepsOf("up-stack.yml", "tell"), NEWER, values).changes).toEqual(CREATED);
  const { up } = runner.run("up-stack.yml", { stack: "prod", vars: {} }).jobs;
  expect(up).toMatchObject({ result: "failure", outputs: { was_tip: "true" } });
});

test.each<[string, Partial<Trigger>]>([
  ["is outdated", { github: NEWER }],
  ["is cancelled by a newer one", { github: NEWER, neverStarted: { up: "cancelled" }, isCancelled: true }],
  ["loses its place in the queue to another of the tip", { inputs: {}, neverStarted: { up: "cancelled" } }],
  ["is rejected for a newer one", { github: NEWER, neverStarted: { up: "failure" } }],
  ["was started on another branch", { ref: "refs/heads/other", neverStarted: { up: "failure" } }],
])("a run that %s leaves the issues alone", (_, trigger) => {
  expect(deploy({ ...trigger, github: { ...trigger.github, issues: [OPEN] } })).toEqual([]);
});

test.each([
  ["before its job starts opens no issue", "", []],
  ["while it deploys opens an issue", "true", CREATED],
])("a weekly run that is cancelled %s", (_, wasTip, changes) => {
  const steps = stepsOf("up-stack.yml", "tell").map((step) => ({
    ...step,
    env: { ...step.env, GITHUB_EVENT_NAME: "schedule" },
  }));
  const values = {
    "inputs.stack": "prod",
    "needs.up.result": "cancelled",
    "needs.up.outputs.was_tip": wasTip,
  };
  expect(runSteps(steps, { tip: "ours" }, values)).toMatchObject({ status: 0, changes });
});

test("a further failure adds a comment, and a success closes only that stack's issue", () => {
  const github = { issues: [OPEN, OF_DEV] };
  expect(deploy({ github, vars: {} })).toEqual([expect.stringMatching(/^issue comment 7 /)]);
  expect(deploy({ github })).toEqual([expect.stringMatching(/^issue close 7 /)]);
});

test("an issue that cannot be written does not keep the next stack from being deployed", () => {
  const { tell } = runner.run("up-stack.yml", { stack: "dev", vars: {}, failsAt: "deployment-issue" }).jobs;
  expect(tell?.result).toBe("success");
});

test("a stack's issue names the stacks that are deployed after it", () => {
  const listed = ["dev", "staging", "old", "prod"].map((stack) => ({ stack, deploy: stack !== "old" }));
  runner.list(listed);
  const waitingFor = (stack: string) =>
    deploy({ neverStarted: { up: "failure" } }, stack)
      .join()
      .match(/\w+(?= is waiting for)/g);
  expect(["dev", "staging", "prod"].map(waitingFor)).toEqual([["staging", "prod"], ["prod"], null]);
});
