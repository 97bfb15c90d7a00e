import { needs } from "../../needs.ts";
import { runSteps, stepsOf } from "./fakeGitHub.ts";

const { test } = needs("Linux");

/** Runs a job's steps that name gcloud, with this shell code before each. */
function withGcloud(workflow: string, job: string, setUp: string) {
  const steps = stepsOf(workflow, job).filter(({ run }) => run?.includes("gcloud"));
  return runSteps(
    steps.map((step) => ({ ...step, run: `PATH=/nowhere\n${setUp}\n${step.run}` })),
    {},
  );
}

test.each([
  ["is missing", ""],
  ["cannot log in", "gcloud() { return 1; }"],
])("if gcloud %s, nightly fails and up does not", (_, setUp) => {
  expect(withGcloud("nightly.yml", "verify", setUp)).toMatchObject({
    status: 1,
    output: expect.stringMatching(/::error::.*Install gcloud/),
  });
  expect(withGcloud("up-stack.yml", "up", setUp).status).toBe(0);
});

test("with gcloud, nightly passes and prints no token", () => {
  expect(withGcloud("nightly.yml", "verify", "gcloud() { echo token; }")).toMatchObject({
    status: 0,
    output: "",
  });
});
