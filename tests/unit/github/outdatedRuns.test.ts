import { manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { LOGIN, type Outcome, type Run, runSteps, stepsOf } from "./fakeGitHub.ts";

const { test } = needs("Linux", "jq");

const DEPLOYING = { status: "in_progress", jobs: [{ status: "in_progress" }] };
const RUNS: readonly Run[] = [
  { databaseId: 7, status: "completed" },
  { databaseId: 8, ...DEPLOYING },
  { databaseId: 9, status: "waiting", jobs: [{ status: "completed" }, { status: "waiting" }] },
  { databaseId: 10, status: "pending" },
  { databaseId: 11, status: "queued" },
  { databaseId: 100, ...DEPLOYING },
  { databaseId: 101, status: "waiting" },
  { databaseId: 102, status: "pending" },
];
const cancelled = (...ids: number[]): string[] => ids.map((id) => `run cancel ${id}`);

describe.each(["push", "schedule", "workflow_dispatch"])("before it logs in, the job of a %s", (event) => {
  const steps = stepsOf("up-stack.yml", "up");
  const login = steps.findIndex(({ uses }) => uses === LOGIN);
  const start = (github: { tip?: string }): Outcome =>
    runSteps(steps.slice(0, login), github, { "github.event_name": event });

  test("goes on if its commit is the tip", () => {
    expect(start({ tip: "ours" })).toMatchObject({ status: 0, output: "" });
  });

  test.each([
    ["the branch has moved on", { tip: "newer" }, "its commit is ours, but main is now at newer"],
    ["GitHub cannot tell", {}, "Could not ask GitHub"],
  ])("fails if %s", (_what, github, reason) => {
    const { status, output } = start(github);
    expect(status).toBe(1);
    expect(output).toContain(reason);
    expect(output).toMatch(/newest run.*gh workflow run up\.yml/);
  });
});

describe("before each stack's deployment", () => {
  const SUPERSEDE = stepsOf("up-stack.yml", "supersede")
    .filter(({ id }) => id !== "read")
    .map((step) => ({ ...step, env: { GH_TOKEN: "token", GH_REPO: "us/etcd" } }));
  const supersede = (runs: readonly Run[], event = "push", tip = "ours"): Outcome =>
    runSteps(SUPERSEDE, { tip, runs }, { "github.event_name": event });

  test("a push cancels only older runs that are waiting or pending, the newest first", () => {
    expect(supersede(RUNS)).toMatchObject({ status: 0, changes: cancelled(10, 9) });
  });

  test.each(["schedule", "workflow_dispatch"])("a %s has no overrides, so it cancels nothing", (event) => {
    expect(supersede(RUNS, event)).toMatchObject({ status: 0, changes: [] });
  });

  test.each(["push", "schedule"])("an outdated %s cancels nothing, and does not queue for prod", (event) => {
    expect(supersede(RUNS, event, "newer")).toMatchObject({ status: 1, changes: [] });
  });

  test.each<[string, Partial<Run>]>([
    ["was approved after it was listed", { afterListing: { status: "in_progress" } }],
    ["deploys one stack while another waits", { jobs: [{ status: "waiting" }, { status: "in_progress" }] }],
    ["cannot be looked up", { fails: "view" }],
    ["finishes just before it is cancelled", { fails: "cancel" }],
  ])("a push goes past a run that %s", (_what, run) => {
    const runs = [
      { databaseId: 1, status: "waiting" },
      { databaseId: 2, status: "waiting", ...run },
    ];
    expect(supersede(runs)).toMatchObject({ status: 0, changes: cancelled(1) });
  });

  test("a run does not go on to prod once merges have been stopped", () => {
    expect(runSteps(SUPERSEDE, { tip: "ours", upState: "disabled_manually" })).toMatchObject({
      status: 1,
      output: expect.stringContaining("incidents.md#stop-merges"),
    });
  });

  test("a push finds an old rerun behind many finished runs", () => {
    const finished = Array.from({ length: 90 }, (_, i) => ({ databaseId: i + 2, status: "completed" }));
    expect(supersede([{ databaseId: 1, status: "waiting" }, ...finished]).changes).toEqual(cancelled(1));
  });
});

test("stopping merges as the incident guide says cancels every run that is not deploying", () => {
  const [, run = ""] = /gh workflow disable up\.yml .*&&\n +(.*) &&/m.exec(manualBlock("stop-merges")) ?? [];
  const inFork = `export GIT_DIR=$FAKE_GITHUB.git
    git init --quiet --bare
    git remote add upstream https://github.com/them/etcd
    git remote add origin https://github.com/us/etcd
    ${run}`;
  expect(runSteps([{ run: inFork, env: { GH_TOKEN: "token" } }], { runs: RUNS })).toMatchObject({
    status: 0,
    changes: cancelled(102, 101, 11, 10, 9),
    output: expect.stringContaining("Run 8 was not cancelled"),
  });
});
