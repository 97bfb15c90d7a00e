import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeFiles } from "../../../scripts/newRepository/write.ts";
import { generateInto } from "../../generated.ts";
import { installInto } from "../../installed.ts";
import { needs } from "../../needs.ts";
import { Runner } from "../github/runner.ts";
import { read } from "../repository.ts";

// Runs the jobs in a generated repository, which has the built package, but not our sources.

const { test } = needs("Linux", "jq");
const DIR = join(tmpdir(), `etcd-generated-${randomUUID()}`);
/** The recorded previews are of this stack. */
const stack = "lab";

beforeAll(() => {
  generateInto(DIR);
  installInto(DIR);
  // The login action reads Pulumi's version from the lock file, which only npm would write.
  writeFiles(DIR, { "package-lock.json": read("package-lock.json") });
});
afterAll(() => rmSync(DIR, { recursive: true }));
const runner = new Runner([stack], DIR);

const varsFor = (account: string) => ({
  GCP_WORKLOAD_IDENTITY_PROVIDER_lab: "pool",
  [`GCP_${account}_SERVICE_ACCOUNT_lab`]: "account",
});

test("a pull request gets the guard's comment", () => {
  const preview = read("tests/previews/nothing.json");
  const { jobs } = runner.run("preview.yml", { stack, vars: varsFor("PREVIEW"), preview });
  expect(jobs.preview).toMatchObject({ result: "success", login: { backend: "gs://lab-project-pulumi" } });
  expect(runner.read("comment.md")).toContain("Safe: nothing changes.");
});

test.each([
  ["nothing", "success"],
  ["open-to-world", "failure"],
])("without reviewers, the deployment of the preview `%s` ends in %s", (name, result) => {
  const preview = read(`tests/previews/${name}.json`);
  const { jobs } = runner.run("up-stack.yml", { stack, vars: varsFor("SAFE_UP"), preview });
  expect(jobs.up).toMatchObject({ result, isDeployed: result === "success" });
  expect(runner.read("summary")).toContain("etcd preview guard");
  // If the package lacked the program that reads the history, the job would go on with another reason.
  expect(runner.read("summary")).toContain("no update by GitHub yet");
});

test("the program's warnings reach the job's summary", () => {
  const urn = "urn:pulumi:lab::etcd-on-gce::etcd-on-gce:index:EtcdCluster::etcd";
  const event = JSON.stringify({
    diagnosticEvent: { severity: "warning", urn, message: "the disk is small" },
  });
  writeFiles(DIR, { "pulumi.sh": `#!/bin/sh\necho '${event}' >"$4"\n` });
  const summary = join(DIR, "summary");
  const env = { ...process.env, GITHUB_STEP_SUMMARY: summary };
  expect(spawnSync(".github/scripts/with-warnings.sh", ["./pulumi.sh"], { cwd: DIR, env }).status).toBe(0);
  expect(readFileSync(summary, "utf8")).toContain("the disk is small");
});

test("a replaced certificate gets its issue", () => {
  const outputs = JSON.stringify({ replacedCertificateExpiry: { kubernetes: "2099-01-01T00:00:00Z" } });
  const programs = { pulumi: `echo '${outputs}'`, gh: 'echo "$*"' };
  for (const [name, script] of Object.entries(programs))
    writeFileSync(join(DIR, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const env = { ...process.env, PATH: `${DIR}:${process.env.PATH}` };
  const { stdout } = spawnSync(".github/scripts/renewal-issue.sh", [stack], {
    cwd: DIR,
    env,
    encoding: "utf8",
  });
  expect(stdout).toContain("issue create --title lab: give the API servers their new certificates");
});
