import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { ROOT, read } from "../repository.ts";

// What cli/bin.js says where the tool cannot start.

let copy: string;
beforeEach(() => {
  copy = mkdtempSync(join(tmpdir(), "etcd-bin-"));
  for (const file of [
    ".npmrc",
    "package.json",
    "cli/bin.js",
    "cli/main.ts",
    "cli/requireNode.js",
    "components/engine/compileCache.js",
  ])
    cpSync(join(ROOT, file), join(copy, file));
});
afterEach(() => rmSync(copy, { recursive: true }));

const node = (...args: string[]) => execa(process.execPath, args, { cwd: copy, reject: false });

test("an old Node.js is refused before anything is loaded", async () => {
  const script =
    'Object.defineProperty(process.versions, "node", { value: "18.20.8" }); import("./cli/bin.js");';
  expect(await node("-e", script)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining("needs Node.js 26 or later, but this is 18.20.8"),
  });
});

test("`npm run new` refuses an old Node.js before it loads any TypeScript", async () => {
  const old = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "22.20.0" })';
  const [, ...args] = JSON.parse(read("package.json")).scripts.new.split(" ");
  expect(await node("--import", old, ...args, "../etcd")).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining("needs Node.js 26 or later, but this is 22.20.0"),
  });
});

test("a checkout without its packages names the command that installs them", async () => {
  expect(await node("cli/bin.js", "help")).toMatchObject({
    exitCode: 2,
    stderr: "error: Cannot find package '@commander-js/extra-typings'; run `npm ci` first",
  });
});

test("npm installs a checkout's development dependencies even with NODE_ENV=production", async () => {
  cpSync(join(ROOT, "package-lock.json"), join(copy, "package-lock.json"));
  const { stdout } = await execa("npm", ["ls", "--package-lock-only", "--parseable"], {
    cwd: copy,
    env: { NODE_ENV: "production" },
    reject: false,
  });
  expect(stdout).toContain("node_modules/@pulumi/gcp\n");
});
