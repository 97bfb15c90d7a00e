import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { needs } from "../../../../tests/needs.ts";

// How .ci/run summarises the output of a fake `npm run test:all`.

const { test } = needs("Linux");

const RUN = resolve(import.meta.dirname, "../../../../.ci/run");

function ci(output: string, status: number) {
  const directory = mkdtempSync(join(tmpdir(), "ci-run-"));
  const npm = join(directory, "npm");
  writeFileSync(
    npm,
    `#!/bin/bash\n[[ $* == "run test:all" ]] || exit 9\ncat <<'OUTPUT'\n${output}\nOUTPUT\nexit ${status}\n`,
  );
  chmodSync(npm, 0o755);
  const ran = spawnSync(RUN, [], { encoding: "utf8", env: { PATH: `${directory}:${process.env.PATH}` } });
  rmSync(directory, { recursive: true });
  return [ran.status, ran.stdout.trimEnd().split("\n").at(-1)];
}

const brokenSuite = (name: string) => `FAIL unit ${name}.test.ts\n  ● Test suite failed to run\n`;

test.each([
  ["everything passes", "Tests:       3 passed, 3 total", 0, [0, "3 passed, 0 failed, 0 skipped"]],
  ["a test has failed", "Tests:       1 failed, 2 passed, 3 total", 1, [1, "2 passed, 1 failed, 0 skipped"]],
  ["something else has failed", "Tests:       3 passed, 3 total", 2, [2, "3 passed, 1 failed, 0 skipped"]],
  [
    "the machine cannot run everything",
    "Tests:       3 passed, 3 total\nnot run: the end-to-end tests",
    0,
    [1, "3 passed, 1 failed, 0 skipped"],
  ],
  [
    "an untested linter has a finding",
    "Tests:       3 passed, 3 total\nnot enforced: the findings of mypy 9.9",
    0,
    [1, "3 passed, 1 failed, 0 skipped"],
  ],
  [
    "two suites cannot load, which Jest repeats in its summary",
    `${["a", "b", "a", "b"].map(brokenSuite).join("")}Tests:       1 failed, 2 passed, 3 total`,
    1,
    [1, "2 passed, 3 failed, 0 skipped"],
  ],
  [
    "a test was skipped silently",
    "=== 2 passed, 1 skipped in 1s ===",
    0,
    [1, "2 passed, 1 failed, 1 skipped"],
  ],
  ["pytest cannot load two files", "=== 2 errors in 1s ===", 2, [2, "0 passed, 2 failed, 0 skipped"]],
])("%s", (_, output, status, expected) => {
  expect(ci(output, status)).toEqual(expected);
});
