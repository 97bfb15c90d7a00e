import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { needs } from "../../needs.ts";
import { ROOT, read } from "../repository.ts";
import { evaluate, stepsOf } from "./fakeGitHub.ts";

const onLinux = needs("Linux");
const STEP = stepsOf("test.yml", "test").find(({ id }) => id === "changes");
const DEPLOYING = { GCP_WORKLOAD_IDENTITY_PROVIDER_DEV: "pool" };

const dir = mkdtempSync(join(tmpdir(), "needs-lab-"));
afterAll(() => rmSync(dir, { recursive: true }));

/** Commits each change on a branch, merges it into a base branch that has moved on, and runs the script there. */
function needsLab(event: string, changes: readonly string[], vars: Record<string, string> = {}): string {
  const script = `git init -q -b main; git config user.name Ann; git config user.email ann@example.org
    commit() { git add --all; git commit -qm change; }
    echo code >index.ts; touch Pulumi.prod.yaml; commit
    git checkout -qb topic
    ${changes.map((change) => `${change}; commit`).join("\n")}
    git checkout -q main; touch README.md; commit; git merge -qm merge topic >/dev/null
    "$0"`;
  return execFileSync("bash", ["--norc", "-ec", script, join(ROOT, ".github/scripts/needs-lab.sh")], {
    cwd: mkdtempSync(join(dir, "fork-")),
    encoding: "utf8",
    env: {
      PATH: process.env.PATH,
      GITHUB_EVENT_NAME: event,
      DEPLOYS_CLUSTERS: String(evaluate(STEP?.env?.DEPLOYS_CLUSTERS ?? "''", { vars })),
    },
  }).trim();
}

onLinux.test.each([
  "echo a >Pulumi.prod.yaml",
  "rm Pulumi.prod.yaml",
  "touch Pulumi.staging.{yaml,env}",
  "mkdir .github; touch .github/CODEOWNERS",
])("a pull request does not wait for the lab after `%s`", (change) =>
  expect(needsLab("pull_request", [change])).toBe("false"),
);

onLinux.test.each([
  "echo a >index.ts",
  "mv index.ts Pulumi.dev.yaml",
  "touch Pulumi.yaml",
  "touch Pulumi.lab.yaml",
  "mkdir tests; touch tests/Pulumi.dev.yaml",
])("a pull request runs the lab's tests after `%s`, even in an earlier commit", (change) => {
  expect(needsLab("pull_request", [change, "echo a >Pulumi.prod.yaml"], DEPLOYING)).toBe("true");
});

onLinux.test("a push runs the lab's tests, except in a copy that deploys clusters", () => {
  expect(needsLab("push", ["echo a >Pulumi.prod.yaml"], { OTHER: "value" })).toBe("true");
  expect(needsLab("push", ["echo a >index.ts"], DEPLOYING)).toBe("false");
});

test.each(["newest-pulumi", "official-plugins"])(
  "a copy that deploys clusters runs %s only on request",
  (name) => {
    const condition = parse(read(`.github/workflows/${name}.yml`)).jobs[name].if ?? "true";
    const runs = (event: string, vars: object) =>
      evaluate(condition, { github: { event_name: event }, vars });
    expect([runs("schedule", {}), runs("schedule", DEPLOYING), runs("workflow_dispatch", DEPLOYING)]).toEqual(
      [true, false, true],
    );
  },
);

test("the required check reports for every pull request, and runs everything unless the script says otherwise", () => {
  const { on, jobs } = parse(read(".github/workflows/test.yml"));
  expect([on.pull_request, jobs.test.if]).toEqual([null, undefined]);
  expect(jobs.test.steps).toEqual(
    expect.arrayContaining([
      expect.objectContaining({
        id: "changes",
        run: expect.stringContaining("needs-lab=$(.github/scripts/needs-lab.sh)"),
      }),
      { if: "steps.changes.outputs.needs-lab == 'false'", run: expect.stringMatching(/ npm test$/) },
      { if: "steps.changes.outputs.needs-lab != 'false'", run: expect.stringMatching(/ \.ci\/run$/) },
    ]),
  );
});
