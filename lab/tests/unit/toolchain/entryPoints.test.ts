import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

// The scripts behind `npm start` and `npm test`, in a copy of the checkout where everything that they call is a fake.

/** The only real programs on the PATH. */
const SYSTEM_TOOLS = "awk bash cat dirname env mktemp nice rm rmdir sed sleep tee touch".split(" ");

let checkout: string;

function fake(path: string, script = ""): void {
  mkdirSync(dirname(join(checkout, path)), { recursive: true });
  const record = `echo "\${0##*/} $*" >>${checkout}/calls`;
  writeFileSync(join(checkout, path), `#!/bin/bash\n${record}\n${script}\n`, { mode: 0o755 });
}

/** Like {@link fake}, for a program whose calls are of no interest. */
function answer(program: string, script: string): void {
  writeFileSync(join(checkout, "bin", program), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "entry-points-"));
  cpSync(join(ROOT, "lab/bin"), join(checkout, "lab/bin"), { recursive: true });
  for (const name of ["setup", "lab", "check-scripts"]) fake(`lab/bin/${name}`);
  for (const name of ["npm", "npx", "git", "openssl", "pytest", "renice"]) fake(`bin/${name}`);
  cpSync(join(ROOT, "lab/toolchain/common.sh"), join(checkout, "lab/toolchain/common.sh"));
  answer("uname", "[[ $1 == -s ]] && echo Linux || echo x86_64");
  answer("node", "echo 26.0.0");
  for (const path of [
    "node_modules/.bin/jest",
    "lab/toolchain/steps/node.sh",
    "lab/toolchain/steps/go.sh",
    "tests/workload/test.sh",
  ])
    fake(path);
  fake(
    "lab/toolchain/machine.sh",
    '[[ $1 == remedy ]] && echo "sudo $2" || { echo "root: needed"; exit 1; }',
  );
  for (const name of SYSTEM_TOOLS) {
    const real = ["/usr/bin", "/bin"].map((dir) => join(dir, name)).find(existsSync);
    symlinkSync(String(real), join(checkout, "bin", name));
  }
});
afterEach(() => rmSync(checkout, { recursive: true }));

function run(script: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(join(checkout, "lab/bin", script), args, {
    encoding: "utf8",
    env: { HOME: checkout, PATH: join(checkout, "bin") },
  });
  const calls = existsSync(join(checkout, "calls")) ? readFileSync(join(checkout, "calls"), "utf8") : "";
  return { status, stdout, stderr, calls };
}

test.each(["start --help", "start --refresh -h", "test --help", "test --fast --help"])(
  "`%s` prints the usage and runs nothing",
  (line) => {
    const [script = "", ...args] = line.split(" ");
    expect(run(script, ...args)).toEqual({
      status: 0,
      stdout: expect.stringMatching(/^Usage: npm /),
      stderr: "",
      calls: "",
    });
  },
);

test("npm test refuses an unknown argument before it runs anything", () => {
  expect(run("test", "--fats")).toMatchObject({
    status: 2,
    calls: "",
    stderr: expect.stringContaining("--fats"),
  });
});

test.each([[[]], [["--fast"]], [["--unit"]], [["--all"]]])(
  "on macOS, test %j runs Jest and lists what needs Linux",
  (flags) => {
    answer("uname", "echo Darwin");
    const { status, stdout, stderr, calls } = run("test", ...flags);
    expect([status, stderr]).toEqual([0, ""]);
    expect(stdout).toContain("not run: the Python tests: they need Linux\n");
    expect(calls).toContain("npx jest");
    expect(calls).not.toMatch(/setup|check-scripts|test:python|test\.sh/);
  },
);

const JEST =
  "npx jest --ci --selectProjects unit conformance --testPathIgnorePatterns tests/unit/remote/ tests/unit/publicApi";
const WITHOUT_LAB = ["check:types", "check:style", "check-scripts --scripts", JEST, "test:python\n"];
const API_REPORTS = "npx jest --selectProjects unit -- tests/unit/publicApi";
const REAL_ETCD = "npm run test:python -- --real-etcd -k real and 3.4.10 tests/python/test_fake_cluster.py";
const SLOW_CHECKS = [API_REPORTS, REAL_ETCD, "check-scripts --workflows", "test.sh"];

test("npm test installs the npm packages, and neither runs what belongs to test:all nor reports it as not run", () => {
  fake("lab/toolchain/steps/node.sh", "[[ $1 == make ]]");
  const { status, stdout, calls } = run("test");
  expect(status).toBe(0);
  for (const call of ["node.sh make", ...WITHOUT_LAB]) expect(calls).toContain(call);
  for (const call of ["setup", ...SLOW_CHECKS]) expect(calls).not.toContain(call);
  expect(stdout).not.toContain("not run:");
});

test.each([
  ["1", "leaves out", `${JEST} tests/unit/(package|examples/testRunners|newRepository/installed)\\.\n`],
  ["0", "runs", `${JEST}\n`],
])("with ETCD_TESTS_SAMPLE=%s, npm test %s the tests that build the package", (value, _, call) => {
  fake("lab/bin/with-variable", `ETCD_TESTS_SAMPLE=${value} exec "\${0%/*}/test"`);
  expect(run("with-variable").calls).toContain(call);
});

test("only as root, npm test installs system packages, and goes on if that fails", () => {
  fake("bin/apt-get");
  fake("lab/bin/setup", "exit 1");
  const { status, calls } = run("test");
  expect([status, calls.includes("setup --for-npm-test")]).toEqual([0, process.getuid?.() === 0]);
});

test("what the tests left out is listed once at the end", () => {
  fake("bin/npx", "printf '%s\\n' 'not run: a' 'not run: a' done >&2");
  expect(run("test").stdout).toMatch(/\ndone\nLeft to .*\n( {2}- .*\n)+not run: a\nPassed in /);
});

test("without a lab, test:all runs the rest and says what it left out", () => {
  const { status, stdout, calls } = run("test", "--all");
  expect(status).toBe(0);
  for (const call of ["setup --without-hosts", ...WITHOUT_LAB, ...SLOW_CHECKS]) expect(calls).toContain(call);
  expect(calls).not.toContain("test:e2e");
  expect(stdout).not.toContain("Left to");
  expect(stdout).toMatch(
    /^not run: the end-to-end tests .* \(root: needed\)\. To run them: sudo npm run test:all$/m,
  );
});

needs("Linux").describe("on a machine that can run the lab", () => {
  beforeEach(() => {
    fake("lab/toolchain/machine.sh");
    mkdirSync(join(checkout, ".git"));
    cpSync(join(ROOT, "docs/develop/compatibility.md"), join(checkout, "docs/develop/compatibility.md"));
  });

  test.each([
    ["an archive", () => rmSync(join(checkout, ".git"), { recursive: true })],
    ["a shallow clone", () => fake("bin/git", "exit 1")],
  ])("in %s, test:all says that it leaves out the tests that need the history", (_, loseHistory) => {
    loseHistory();
    expect(run("test", "--all")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^not run: tests\/e2e\/takeover.*git fetch --unshallow/m),
      calls: expect.stringContaining("test:e2e -- --testPathIgnorePatterns tests/e2e/takeover\n"),
    });
  });

  test("npm test sets up no lab, and ends with a summary that names the command for the lab's tests", () => {
    fake("bin/npx", "echo 'Tests:       1 skipped, 3 passed, 4 total' >&2");
    fake("bin/npm", "[[ $2 != test:python ]] || echo '=== 2 passed in 1s ==='");
    const { status, stdout, calls } = run("test");
    expect(status).toBe(0);
    for (const call of WITHOUT_LAB) expect(calls).toContain(call);
    expect(calls).not.toMatch(/test:e2e|^setup $/m);
    expect(stdout).not.toContain("not run: the end-to-end tests");
    expect(stdout).toMatch(
      /\nPassed in \d+ min \d+ s: 5 passed, 0 failed, 1 skipped\. .*npm run test:all\n$/,
    );
  });

  test.each([
    [[], "1"],
    [["--fast"], "1"],
    [["--unit"], "0"],
    [["--all"], "0"],
  ])("test %j runs all of its tests with ETCD_TESTS_SAMPLE=%s", (flags, value) => {
    const say = 'echo "sample $ETCD_TESTS_SAMPLE"';
    fake("bin/npx", say);
    fake("bin/npm", `[[ $1 != test ]] || exec lab/bin/test; ${say}`);
    expect(new Set(run("test", ...flags).stdout.match(/^sample .*/gm))).toEqual(new Set([`sample ${value}`]));
  });

  const PARTS = [
    ["npm test", "npm test"],
    ["API reports", API_REPORTS],
    ["real etcd", REAL_ETCD],
    ["end-to-end tests", "npm run test:e2e"],
    ["sandbox tests", "npx jest --selectProjects unit -- tests/unit/remote/"],
  ];

  test.each(PARTS)("test:all runs every part, and fails with the part `%s`", (name, command) => {
    for (const program of ["npm", "npx"]) fake(`bin/${program}`, `[[ "${program} $*" != "${command}" ]]`);
    const { status, stdout, calls } = run("test", "--all");
    expect([status, stdout]).toEqual([1, expect.stringContaining(`FAILED (${name}) in `)]);
    for (const call of SLOW_CHECKS) expect(calls).toContain(call);
    expect(calls.split("\n")).toEqual(expect.arrayContaining(["setup ", ...PARTS.map(([, call]) => call)]));
  });
});

test("a failing part fails npm test with its exit code and its name, and the later parts still run", () => {
  fake("bin/npm", "[[ $2 != check:types ]] || exit 2");
  expect(run("test")).toMatchObject({
    status: 2,
    stdout: expect.stringMatching(/\nFAILED \(types\) in .*\n$/),
    calls: expect.stringContaining("test:python"),
  });
});

test.each(["bin/npx", "bin/npm", "tests/workload/test.sh"])(
  "test:unit runs every part, and fails if %s does",
  (failing) => {
    expect(run("test", "--unit").status).toBe(0);
    rmSync(join(checkout, "calls"));
    fake(failing, "exit 1");
    expect(run("test", "--unit")).toMatchObject({
      status: 1,
      calls: "npx jest --ci --selectProjects unit\nnpm run test:python\ngo.sh ready\ntest.sh \n",
    });
  },
);

test.each(["npx", "npm"])(
  "test:fast prints the output of Jest and pytest, and fails if `%s` does",
  (failing) => {
    for (const name of ["npx", "npm"])
      fake(`bin/${name}`, `echo "output of $*"; exit ${name === failing ? 1 : 0}`);
    expect(run("test", "--fast")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/^output of jest .*\noutput of run test:python\n/),
    });
  },
);

test("test:fast says how to get a tool that is missing, and skips only the tests that need it", () => {
  rmSync(join(checkout, "bin/pytest"));
  const { status, stdout, calls } = run("test", "--fast");
  expect(status).toBe(0);
  expect(stdout).toMatch(/^not run: the Python tests: .*apt-get install python3-pytest/m);
  expect(calls).toMatch(/^npx jest /m);
  expect(calls).not.toMatch(/setup|test:python/);
});

test("test:unit passes without pytest, and says that it left out the Python tests", () => {
  rmSync(join(checkout, "bin/pytest"));
  expect(run("test", "--unit")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^not run: the Python tests/m),
    calls: "npx jest --ci --selectProjects unit\ngo.sh ready\ntest.sh \n",
  });
});

test.each(["--fast", "--unit"])("without git, `test %s` says so before it runs anything", (flag) => {
  rmSync(join(checkout, "bin/git"));
  expect(run("test", flag)).toMatchObject({
    status: 1,
    calls: "",
    stderr: expect.stringContaining("need git"),
  });
});

test("without Go, test:all passes and says that it left out the Go tests", () => {
  fake("lab/toolchain/steps/go.sh", "exit 1");
  expect(run("test", "--all")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^not run: the Go tests/m),
  });
});
