import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

// lab/bin/check-scripts with fake linters, in an unpacked archive whose path has a space.

const { test } = needs("Linux");

let home: string;
let archive: string;

function fake(path: string, script = ""): void {
  mkdirSync(dirname(join(archive, path)), { recursive: true });
  writeFileSync(join(archive, path), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "check-scripts-"));
  archive = join(home, "My Project");
  for (const path of ["lab/bin/check-scripts", "scripts/git.sh", ".gitignore"])
    cpSync(join(ROOT, path), join(archive, path));
  for (const name of ["shellcheck", "shfmt", "black", "flake8", "mypy", "actionlint"]) fake(`../bin/${name}`);
  fake("lab/toolchain/steps/actionlint.sh", "command -v actionlint");
});
afterEach(() => rmSync(home, { recursive: true }));

const check = (...flags: string[]) =>
  spawnSync(join(archive, "lab/bin/check-scripts"), flags, {
    encoding: "utf8",
    env: { PATH: `${home}/bin:${process.env.PATH}` },
  });

const failingWithVersion = (version: string) =>
  `[[ $1 != --version ]] || exec echo "linter ${version} (compiled: yes)"; echo "a finding"; exit 1`;

test.each(["on its own", "inside a repository that ignores it"])(
  "an archive %s has its sources checked, and does not become a repository",
  (place) => {
    if (place !== "on its own") {
      execFileSync("git", ["init", "--quiet", home]);
      writeFileSync(join(home, ".gitignore"), "*\n");
    }
    for (const path of ["remote/ours.py", "node_modules/theirs.py"]) fake(path);
    fake("../bin/flake8", 'shift; echo "checked $*"');
    expect(check()).toMatchObject({ status: 0, stdout: expect.stringMatching(/^checked remote\/ours.py\n/) });
    expect(existsSync(join(archive, ".git"))).toBe(false);
  },
);

test("the findings of an untested version are shown by npm test, and fail npm run check", () => {
  fake("../bin/mypy", failingWithVersion("1.1.0"));
  expect(check("--scripts")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^a finding\n\nnot enforced: the findings of mypy 1\.1, /),
  });
  expect(check().status).toBe(1);
});

test.each(["mypy", "actionlint"])("the findings of a tested or pinned %s are enforced", (linter) => {
  fake(`../bin/${linter}`, failingWithVersion("1.15.0"));
  expect(check("--skip-missing").status).toBe(1);
});

test.each([
  ["--scripts", "shellcheck shfmt black flake8 mypy"],
  ["--workflows", "actionlint"],
])("%s runs %s", (flag, linters) => {
  expect(check(flag).stdout).toBe(`linters passed: ${linters}\n`);
});

test("a missing actionlint is ignored by npm test, reported by test:all, and built by npm run check", () => {
  fake(
    "lab/toolchain/steps/actionlint.sh",
    "[[ $1 == path ]] && echo ../actionlint || cp ../bin/actionlint ..",
  );
  expect(check("--scripts").stdout).not.toContain("actionlint");
  expect(check("--workflows").stdout).toMatch(/^not run: actionlint/);
  expect(check().stdout).toMatch(/^linters passed: .* actionlint$/m);
});
