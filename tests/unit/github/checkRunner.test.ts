import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../needs.ts";

const { test } = needs("Linux");

const SCRIPT = join(import.meta.dirname, "../../../.github/scripts/check-runner.sh");

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "runner-"));
  for (const name of ["_work/_temp", "bin"]) mkdirSync(join(root, name), { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true }));

/** Runs the check with the given runner settings and a mocked answer from the metadata server, or no answer. */
function check(settings: object, accounts?: string) {
  writeFileSync(join(root, ".runner"), JSON.stringify(settings, undefined, 2));
  const curl = accounts === undefined ? "exit 7" : `printf '%s' '${accounts}'`;
  writeFileSync(join(root, "bin/curl"), `#!/bin/sh\n${curl}\n`, { mode: 0o755 });
  const env = { PATH: `${root}/bin:${process.env.PATH}`, RUNNER_TEMP: join(root, "_work/_temp") };
  const { status, stderr } = spawnSync("bash", [SCRIPT], { encoding: "utf8", env });
  return { status, stderr };
}

test("an ephemeral runner without a service account passes, on Google Cloud and elsewhere", () => {
  expect(check({ agentName: "a", ephemeral: true })).toEqual({ status: 0, stderr: "" });
  expect(check({ AgentId: 1, Ephemeral: "True" })).toEqual({ status: 0, stderr: "" });
  expect(check({ ephemeral: true }, "")).toEqual({ status: 0, stderr: "" });
});

test.each([{ agentName: "a" }, { ephemeral: false }])("a persistent runner is refused: %j", (settings) => {
  expect(check(settings)).toMatchObject({ status: 1, stderr: expect.stringContaining("is ephemeral") });
});

test("a runner with a service account is refused", () => {
  expect(check({ ephemeral: true }, "default/\n123@developer.gserviceaccount.com/\n")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("has a service account"),
  });
});
