import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

type Paths = typeof import("../../../commands/shared/paths.ts");

let directory: string;
let labDir: string;
let paths: Paths;
const before = process.env.ETCD_LAB_DIR;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "paths-"));
  labDir = join(directory, "lab");
  process.env.ETCD_LAB_DIR = labDir;
  // The directory is read once, when the module is loaded.
  jest.resetModules();
  paths = jest.requireActual<Paths>("../../../commands/shared/paths");
});
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
  if (before === undefined) delete process.env.ETCD_LAB_DIR;
  else process.env.ETCD_LAB_DIR = before;
});

test("an existing directory is restricted to root", () => {
  mkdirSync(labDir, { mode: 0o755 });
  paths.labDirectory("engines");
  expect(statSync(labDir).mode & 0o777).toBe(0o700);
});

test("the lab's directory is ETCD_LAB_DIR, and only root can access it", () => {
  expect(paths.LAB_DIR).toBe(labDir);
  expect(paths.labPath("a", "b")).toBe(join(labDir, "a/b"));
  expect(paths.labDirectory("engines")).toBe(join(labDir, "engines"));
  for (const path of [labDir, join(labDir, "engines")]) expect(statSync(path).mode & 0o777).toBe(0o700);
});

test("the lab's directory is removed, and removing it twice is not an error", () => {
  paths.labDirectory("engines");
  paths.removeLabDirectory();
  expect(existsSync(labDir)).toBe(false);
  expect(paths.removeLabDirectory).not.toThrow();
});

test("a directory that the lab did not create is not removed", () => {
  mkdirSync(labDir);
  writeFileSync(join(labDir, "thesis.tex"), "");
  expect(paths.removeLabDirectory).toThrow(
    `${labDir} was not created by the lab (it has no .etcd-lab), so it was not removed`,
  );
  expect(existsSync(join(labDir, "thesis.tex"))).toBe(true);
});

test("a directory with other files is refused, since lab down would delete them", () => {
  mkdirSync(labDir);
  writeFileSync(join(labDir, "thesis.tex"), "");
  expect(() => paths.labDirectory("engines")).toThrow(
    `ETCD_LAB_DIR: got ${labDir}, which is not empty and was not created by the lab; use a new or empty directory`,
  );
  expect(paths.removeLabDirectory).toThrow("it was not removed");
});

test("an empty ETCD_LAB_DIR means the checkout's .lab, not the current directory", () => {
  process.env.ETCD_LAB_DIR = "";
  jest.resetModules();
  const { LAB_DIR, ROOT } = jest.requireActual<Paths>("../../../commands/shared/paths");
  expect(LAB_DIR).toBe(join(ROOT, ".lab"));
});
