import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setImmediate, setTimeout } from "node:timers/promises";
import { execa, execaSync } from "execa";
import { needs } from "../../needs.ts";
import { ON_PROVIDERS } from "../../soak/runner/plugins.ts";
import { LONGEST, NEED_THE_MACHINE_ALONE, schedule } from "../../soak/runner/schedule.ts";
import { FILES, ROOT } from "../repository.ts";

test("two suites run at a time, the longest first, and nothing runs beside one that needs the machine alone", async () => {
  const running = new Set<string>();
  const together: string[] = [];
  await schedule(["a", "sideBySide", "b", "killed"], 2, async (suite) => {
    together.push([...running.add(suite)].join());
    await setImmediate();
    running.delete(suite);
  });
  expect(together).toEqual(["killed", "killed,a", "a,b", "sideBySide"]);
});

test("the runner names only suites that exist", () => {
  const named = [...LONGEST, ...NEED_THE_MACHINE_ALONE, ...ON_PROVIDERS];
  expect(named.filter((suite) => !FILES.includes(`tests/soak/${suite}.test.ts`))).toEqual([]);
});

needs("Linux").describe("in a checkout whose suites are shell scripts", () => {
  const reports = (passed: number) => `echo '{"numPassedTests": ${passed}, "numTotalTests": 2}' >"$report"`;
  const runner = join(ROOT, "tests/soak/runner/main.ts");
  let dir: string;
  let plugins: string;

  function script(path: string, text: string): void {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
  }
  const suite = (name: string, text: string) =>
    script(`tests/soak/${name}.test.ts`, `echo ${name} >>ran; ${text}`);

  const git = (...args: string[]) =>
    execaSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd: dir })
      .stdout;
  function commit(): string {
    git("add", "--all");
    git("commit", "--allow-empty", "--no-gpg-sign", "--message", "change");
    return git("rev-parse", "--short", "HEAD");
  }

  function start(...args: string[]) {
    writeFileSync(join(dir, "ran"), "");
    return execa("node", [runner, ...args], {
      cwd: dir,
      env: {
        ETCD_LAB_CACHE: `${dir}/cache`,
        ETCD_LAB_PLUGINS: plugins,
      },
      reject: false,
    });
  }

  async function soak(...args: string[]) {
    const { exitCode, stdout, stderr } = await start(...args);
    return { exitCode, stdout, stderr, ran: readFileSync(join(dir, "ran"), "utf8").match(/.+/g) ?? [] };
  }

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "soak-runner-"));
    plugins = "";
    execaSync(join(ROOT, "lab/toolchain/steps/plugins.sh"), ["make"], {
      env: { ETCD_LAB_CACHE: `${dir}/cache`, ETCD_LAB_PLUGINS: "stand-in" },
    });
    script("lab/toolchain/machine.sh", "echo 1");
    script("lab/bin/lab", 'rm -r "$ETCD_LAB_DIR"; touch "$1"');
    script("node_modules/.bin/jest", `report=\${@: -3:1} "\${@: -1}"`);
    for (const name of ["a", "ab"]) suite(name, reports(2));
    writeFileSync(join(dir, ".gitignore"), "/.soak\n/cache\n/ran\n/booted\n/down\n");
    git("init");
    commit();
  });
  afterEach(() => rmSync(dir, { recursive: true }));

  /** Adds a suite that records the plugins that its labs would be asked for. */
  const suiteOnPlugins = (name: string) =>
    script(`tests/soak/${name}.test.ts`, `echo "${name} on $ETCD_LAB_PLUGINS." >>ran; ${reports(2)}`);

  test("without arguments, it runs every suite once, and only the listed ones on the Terraform providers", async () => {
    for (const name of ["production", "productionGuide"]) suiteOnPlugins(name);
    const { exitCode, ran, stdout } = await soak();
    expect([exitCode, ran]).toEqual([0, ["production on terraform.", "a", "ab", "productionGuide on ."]]);
    expect(stdout).toMatch(/^production +passed .* terraform .*\nproductionGuide +passed .* stand-in /m);
    expect(await soak()).toMatchObject({ exitCode: 0, ran: [] });
  });

  test("ETCD_LAB_PLUGINS overrides that list, and such a pass does not count for a release", async () => {
    suiteOnPlugins("production");
    plugins = "stand-in";
    expect((await soak()).ran).toEqual(["production on stand-in.", "a", "ab"]);
    plugins = "";
    expect((await soak()).ran).toEqual(["production on terraform."]);
  });

  test("a second run repeats only what has not passed, and the table keeps each suite's commit", async () => {
    suite("crashes", "kill -9 $$");
    suite("fails", `${reports(1)}; exit 1`);
    suite("skips", reports(0));
    const first = commit();
    expect(await soak()).toMatchObject({ exitCode: 1, ran: ["a", "ab", "crashes", "fails", "skips"] });
    // This commit has the same files.
    const second = commit();
    const { exitCode, ran, stdout } = await soak();
    expect([exitCode, ran]).toEqual([1, ["crashes", "fails", "skips"]]);
    expect(
      stdout
        .replace(/\d+\.\d/g, "N")
        .replace(/ +/g, " ")
        .split("\n")
        .slice(-6),
    ).toEqual([
      "suite result tests minutes plugins commit",
      `a passed 2/2 N stand-in ${first}`,
      `ab passed 2/2 N stand-in ${first}`,
      `crashes failed 0/0 N stand-in ${second}`,
      `fails failed 1/2 N stand-in ${second}`,
      `skips skipped 0/2 N stand-in ${second}`,
    ]);
  });

  test.each([
    ["a commit", commit],
    ["a new file that is not committed", () => undefined],
  ])("after %s, earlier passes count only if the user asks for that", async (_, record) => {
    await soak();
    writeFileSync(join(dir, "new.ts"), "");
    record();
    expect(await soak("--accept-other-trees")).toMatchObject({
      exitCode: 0,
      ran: [],
      stdout: expect.stringMatching(/^a +passed .*another source tree: accepted/m),
    });
    expect(await soak()).toMatchObject({
      exitCode: 0,
      ran: ["a", "ab"],
      stdout: expect.not.stringContaining("another"),
    });
  });

  test("a pass does not count if the checkout changes before the run ends", async () => {
    suite("ab", `touch new.ts; ${reports(2)}`);
    const { exitCode, stdout } = await soak();
    expect([exitCode, stdout.match(/does not count/g)?.length]).toEqual([1, 2]);
  });

  test("a pass of a random sample does not count for the whole matrix", async () => {
    await soak("a");
    expect((await soak("--whole-matrix", "a")).ran).toEqual(["a"]);
    expect((await soak("--whole-matrix", "a")).ran).toEqual([]);
  });

  test("a skipped suite is not a pass", async () => {
    suite("skips", reports(0));
    expect(await soak()).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/Not passed: skips\n.*\.soak\/stand-in\/skips\.log/),
    });
  });

  test("a result counts only for the plugins that it ran on", async () => {
    await soak();
    plugins = "terraform";
    expect(await soak("a")).toMatchObject({
      ran: ["a"],
      stdout: expect.stringMatching(/^a +passed .* terraform +\w+$/m),
    });
    expect((await soak()).ran).toEqual(["ab"]);
    plugins = "";
    expect((await soak()).ran).toEqual([]);
  });

  test("--rerun forgets the named suites, --start-over all of them, and a mistyped name none", async () => {
    await soak();
    expect(await soak("--rerun", "a")).toMatchObject({ exitCode: 0, ran: ["a"] });
    expect(await soak("--start-over", "typo")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('"typo"'),
    });
    expect(await soak()).toMatchObject({ exitCode: 0, ran: [] });
    expect((await soak("--start-over", "a")).ran).toEqual(["a"]);
    expect((await soak("tests/soak/a")).ran).toEqual(["ab"]);
  });

  test("Ctrl-C removes the running suite's lab, and the next run continues with that suite", async () => {
    suite(
      "aa",
      `[[ -e booted ]] || { mkdir -p "$ETCD_LAB_TESTS/lab/hosts"; touch booted; sleep 600; }; ${reports(2)}`,
    );
    const running = start();
    while (!existsSync(join(dir, "booted")) && running.nodeChildProcess.exitCode === null)
      await setTimeout(20);
    running.kill("SIGINT");
    expect(await running).toMatchObject({ exitCode: 130, stdout: expect.stringMatching(/^aa +not run$/m) });
    expect(existsSync(join(dir, "down"))).toBe(true);
    expect(await soak()).toMatchObject({ exitCode: 0, ran: ["aa", "ab"] });
  });

  test("Jest's own options go to Jest, and such a partial run is not recorded", async () => {
    script("node_modules/.bin/jest", 'echo "$*"; exit 3');
    expect(await soak("ab", "-t", "one case")).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/ ab -t one case$/),
    });
    expect(existsSync(join(dir, ".soak"))).toBe(false);
  });
});
