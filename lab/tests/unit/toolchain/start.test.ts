import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

// lab/bin/start, in a copy of the scripts where everything that installs or runs something only prints its name.

let checkout: string;

function fake(path: string, script: string): void {
  writeFileSync(join(checkout, path), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}

function fakeSystem(system: string, architecture: string): void {
  fake("bin/uname", `[[ $1 == -s ]] && echo ${system} || echo ${architecture}`);
}

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "npm start-"));
  mkdirSync(join(checkout, "bin"));
  for (const path of ["lab/bin", "lab/toolchain"])
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  fake("lab/bin/setup", 'echo setup "$@"');
  fake("lab/bin/lab", 'echo lab "$@"');
  fake("lab/toolchain/steps/node.sh", "[[ $1 == ready ]] || echo install");
  fake("bin/node", "[[ $1 == -p ]] && echo 26.0.0 || echo resources");
  // With a full disk, not even root can run the lab.
  fake("bin/df", "printf 'head\\n/dev/x 1 1 0 1 /\\n'");
  fakeSystem("Darwin", "x86_64");
});
afterEach(() => rmSync(checkout, { recursive: true }));

function run(script: string, ...args: string[]) {
  const env = { HOME: checkout, PATH: `${checkout}/bin:${process.env.PATH}` };
  const { status, stdout, stderr } = spawnSync(script, args, { cwd: checkout, encoding: "utf8", env });
  return { status, stdout, stderr };
}

const start = (...flags: string[]) => run(join(checkout, "lab/bin/start"), ...flags);
const REFUSAL = expect.stringMatching(/^error: this machine cannot run the lab/);

test("on a Mac, npm start shows the resources, and ends with what is missing and how to get a cluster", () => {
  const result = start();
  expect(result).toEqual({ status: 1, stdout: "resources\n", stderr: REFUSAL });
  expect(result.stderr.match(/^ {2}- .*/gm)).toEqual([expect.stringContaining("this is Darwin")]);
  expect(result.stderr).not.toContain("docker");
  const pages = result.stderr.match(/\S+\.md/g)?.filter((page) => existsSync(join(ROOT, page)));
  expect(pages).toEqual(["docs/operate/first-cluster.md", "lab/transcript.md"]);
});

needs("Linux").test.each([
  ["x86_64", true],
  ["aarch64", false],
])("on %s Linux, sudo comes with a warning, and Docker is offered: %s", (architecture, isOffered) => {
  fakeSystem("Linux", architecture);
  const result = start();
  expect(result).toEqual({ status: 1, stdout: "resources\n", stderr: REFUSAL });
  expect(result.stderr).toMatch(/disposable .*\n +sudo env "PATH=\$PATH" npm start$/m);
  expect(result.stderr.includes("docker run --privileged")).toBe(isOffered);
});

test.each([
  ["installs missing npm packages first", 0, /\ninstall\nresources\n$/],
  ["still says how to get a cluster if the npm packages cannot be installed", 7, /\ninstall\n$/],
])("npm start %s", (_, exitCode, output) => {
  fake("lab/toolchain/steps/node.sh", `[[ $1 == make ]] && echo install && exit ${exitCode}`);
  expect(start()).toEqual({ status: 1, stdout: expect.stringMatching(output), stderr: REFUSAL });
});

test("npm start refuses an old Node.js before it runs anything", () => {
  fake("bin/node", "echo 18.19.0");
  expect(start()).toEqual({ status: 1, stdout: "", stderr: expect.stringContaining("18.19.0 is too old") });
});

test("on a Mac, the lab's commands say that they need Linux", () => {
  expect(run(join(ROOT, "lab/bin/lab"), "help")).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^error: the lab needs Linux/),
  });
});

test("on a Mac, setup refuses before it loads anything that needs a newer bash", () => {
  cpSync(join(ROOT, "lab/bin/setup"), join(checkout, "lab/bin/setup"));
  for (const name of ["progress", "go"]) fake(`lab/toolchain/${name}.sh`, "exit 99");
  expect(run(join(checkout, "lab/bin/setup"))).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^error: the lab needs Linux/),
  });
});

describe("in a new clone", () => {
  const { test } = needs("Linux");
  const lab = (...args: string[]) => run(join(checkout, "lab/bin/lab"), ...args);
  const NOT_SET_UP = { status: 1, stderr: expect.stringContaining("the lab is not set up here") };

  beforeEach(() => {
    fakeSystem("Linux", "x86_64");
    cpSync(join(ROOT, "lab/bin/lab"), join(checkout, "lab/bin/lab"));
    fake("lab/toolchain/machine.sh", "exit 0");
    fake("lab/toolchain/run.sh", 'echo "$@" with "$ETCD_LAB_PLUGINS"');
    fake("lab/bin/setup", "mkdir -p node_modules && touch node_modules/.package-lock.json");
  });

  test("the documented command for other plugins starts the lab", () => {
    const readme = readFileSync(join(ROOT, "lab/README.md"), "utf8");
    const [, command = "false"] = /`(npm run lab -- down && [^`]+)`/.exec(readme) ?? [];
    const scripts = command.replace("npm run lab --", "lab/bin/lab").replace("npm start", "lab/bin/start");
    expect(run("bash", "--norc", "-c", scripts)).toEqual({
      status: 0,
      stdout: expect.stringMatching(/^There is no lab to remove .*\nlab\/cli\.ts start with terraform\n$/),
      stderr: "",
    });
  });

  test("the lab's commands find the programs in sbin with an ordinary user's PATH", () => {
    run(join(checkout, "lab/bin/setup"));
    fake("lab/toolchain/run.sh", 'echo "$PATH"');
    expect(run("env", "PATH=/usr/bin:/bin", "lab/bin/lab", "status").stdout).toBe(
      "/usr/bin:/bin:/usr/sbin:/sbin\n",
    );
  });

  test("down works after `npm ci` too, on a machine where setup has not installed `ip` yet", () => {
    run(join(checkout, "lab/bin/setup"));
    // A search path with only the programs that the script itself needs.
    run(
      "bash",
      "--norc",
      "-c",
      'for name in bash dirname readlink; do ln -s "$(command -v $name)" bin; done',
    );
    expect(run("env", `PATH=${checkout}/bin`, "lab/bin/lab", "down")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^There is no lab to remove /),
    });
  });

  test("down does not report success while a lab's directory exists, or for other labs", () => {
    expect(lab("down", "--all")).toMatchObject(NOT_SET_UP);
    expect(run("env", "ETCD_LAB_DIR=bin", "lab/bin/lab", "down")).toMatchObject(NOT_SET_UP);
    mkdirSync(join(checkout, ".lab"));
    expect(lab("down")).toMatchObject(NOT_SET_UP);
  });
});

describe("on a machine that passes the first check", () => {
  beforeEach(() => fake("lab/toolchain/machine.sh", "[[ ! -e old-keyring ]]"));

  test("npm start runs setup, then passes its flags to the lab", () => {
    expect(start("--refresh")).toMatchObject({
      status: 0,
      stdout: "setup --without-tests\nlab start --refresh\n",
    });
  });

  test.each([1, 130])("npm start stops if setup exits with code %d", (status) => {
    fake("lab/bin/setup", `exit ${status}`);
    expect(start()).toEqual({ status, stdout: "", stderr: "" });
  });

  test("npm start shows the resources if setup finds that the lab cannot run after all", () => {
    fake("lab/bin/setup", "touch old-keyring; exit 1");
    expect(start()).toMatchObject({ status: 1, stdout: "resources\n" });
  });
});
