import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../needs.ts";
import { QUIET_NPM, ROOT } from "../repository.ts";

const { test } = needs("Linux");

const PAGE = "UPGRADING.md";

let clone: string;
const git = (...args: string[]) => execFileSync("git", args, { cwd: clone, encoding: "utf8" });
const release = (version: string) =>
  spawnSync("scripts/release.sh", [version], { cwd: clone, env: QUIET_NPM, encoding: "utf8" });

beforeAll(() => {
  clone = mkdtempSync(join(tmpdir(), "release-"));
  git("init", "--quiet");
  git("config", "user.name", "Somebody");
  git("config", "user.email", "somebody@example.org");
  for (const file of ["scripts/release.sh", PAGE, "package.json", "package-lock.json", "lab/package.json"])
    cpSync(join(ROOT, file), join(clone, file));
  git("add", "--all");
  git("commit", "--quiet", "--message", "Begin");
});

afterAll(() => rmSync(clone, { recursive: true, force: true }));

test("the tag has the version, the new upgrade steps and the commits since the last one", () => {
  const first = release("1.9.0");
  expect(first).toMatchObject({ status: 0, stderr: "" });
  expect(first.stdout).toContain("Upgrade steps:\n\n- ");
  const sections = [
    "## 1.10.0\n\n- Turn the wheel. <!-- only if: workflows -->",
    "## 1.9.0\n\n- An old step, reworded.",
    "## Retired names\n\n- Not a step.",
  ];
  writeFileSync(join(clone, PAGE), `${sections.join("\n\n")}\n`);
  expect(release("minor").stderr).toContain("there are changes that are not committed");
  git("commit", "--quiet", "--all", "--message", "Add a wheel");
  const { stdout } = release("minor");
  expect(stdout.trim()).toBe(
    "etcd-on-gce v1.10.0\n\nBegin with docs/operate/upgrade.md#every-upgrade.\n\nUpgrade steps:\n\n- Turn the wheel.\n\nChanges:\n\n- Add a wheel",
  );
  expect(git("describe", "--tags")).toBe("v1.10.0\n");
  expect(git("log", "-1", "--format=%s", "--", "package.json")).toBe("Release v1.10.0\n");
});

test("a version that package.json already has can be released", () => {
  execFileSync("npm", ["version", "--no-git-tag-version", "2.0.0"], { cwd: clone });
  git("commit", "--quiet", "--all", "--message", "Begin version 2");
  expect(release("2.0.0")).toMatchObject({ status: 0, stderr: "" });
  expect(git("describe", "--tags")).toBe("v2.0.0\n");
});
