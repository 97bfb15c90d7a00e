import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { installInto } from "../../installed.ts";
import { manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { ROOT, read } from "../repository.ts";

// A user's unit tests, run by real test runners against the packed package, outside the checkout.

const { test } = needs("Linux");

/** Tests of someone who follows Pulumi's guide, and has not heard of the helper. */
const PLAIN_MOCKS = `
const { test } = require("node:test");
const pulumi = require("@pulumi/pulumi");
const { EtcdCluster } = require("etcd-on-gce");

const newResource = ({ name, inputs }) => ({ id: name + "_id", state: inputs });
const calls = {
  answer: ({ inputs }) => inputs,
  throw: () => {
    throw new Error("unexpected call");
  },
};
for (const [name, call] of Object.entries(calls))
  test("plain mocks that " + name, async () => {
    await pulumi.runtime.setMocks({ newResource, call }, "project", "stack", false, "acme");
    new EtcdCluster("etcd", { etcdVersion: "3.5.33", controllerCount: 1 });
  });
test("the runner survives", () => {});
`;

let project: string;

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), "own-program-"));
  for (const file of ["index.ts", "index.test.ts", "package.json"])
    cpSync(join(ROOT, "examples/own-program", file), join(project, file));
  writeFileSync(join(project, "plainMocks.test.cjs"), PLAIN_MOCKS);
  installInto(project);
});

afterAll(() => rmSync(project, { recursive: true, force: true }));

/** Runs Node.js without `pulumi`, `gcloud` or `ssh` on the PATH. */
const node = (...args: string[]) =>
  execa(process.execPath, args, { cwd: project, env: { PATH: "/nowhere" }, extendEnv: false, reject: false });

describe("with node --test", () => {
  test("the example's test script passes", async () => {
    const [, ...args] = JSON.parse(read("examples/own-program/package.json")).scripts.test.split(" ");
    const { stdout, exitCode } = await node("--test-reporter=tap", ...args);
    expect(stdout).toContain("# pass 2\n# fail 0\n");
    expect(exitCode).toBe(0);
  });

  test("plain mocks fail with a message that names the helper", async () => {
    const { stdout } = await node("--test", "--test-reporter=tap", "plainMocks.test.cjs");
    expect(stdout.split(/^# Subtest: .*\n/m).slice(1)).toEqual([
      expect.stringMatching(/^not ok 1 .*runWithMocks/s),
      expect.stringMatching(/^not ok 2 .*runWithMocks/s),
      expect.stringMatching(/^ok 3 /),
    ]);
  });
});

test("with Jest, the example's tests pass, and plain mocks fail with a message that names the helper", async () => {
  // One file has all tests, because Jest loads Pulumi's packages again for each file. They use Jest's global `test`.
  const tests = `${read("examples/own-program/index.test.ts")}\n{${PLAIN_MOCKS}}`.replace(
    /^.*"node:test".*$/gm,
    "",
  );
  writeFileSync(join(project, "jest.test.ts"), tests);
  const config = {
    cacheDirectory: join(project, ".cache"),
    testTimeout: 600_000,
    transform: { "\\.ts$": require.resolve("@swc/jest") },
  };
  const flags = ["--json", `--config=${JSON.stringify(config)}`];
  const { stdout } = await node(require.resolve("jest/bin/jest"), ...flags, "jest.test.ts");
  const namesHelper = { status: "failed", failureMessages: [expect.stringContaining("runWithMocks")] };
  const passed = { status: "passed", failureMessages: [] };
  expect(JSON.parse(stdout).testResults[0].assertionResults).toMatchObject([
    passed,
    passed,
    namesHelper,
    namesHelper,
    passed,
  ]);
});

test("library.md quotes the example's test", () => {
  expect(read("examples/own-program/index.test.ts").replace(/^ {2}/gm, "")).toContain(
    manualBlock("unit-test"),
  );
});
