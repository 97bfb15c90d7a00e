import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { COMMANDS, main } from "../../../cli/main.ts";
import { confirm } from "../../../cli/terminal.ts";
import manifest from "../../../package.json" with { type: "json" };
import { ROOT } from "../repository.ts";

const { version } = manifest;

// The only `pulumi` on the PATH leaves a file behind, prints its arguments and fails.
const bin = mkdtempSync(join(tmpdir(), "etcd-cli-"));
const realPath = process.env.PATH;
beforeAll(() => {
  writeFileSync(join(bin, "pulumi"), `#!/bin/sh\n: >'${bin}/ran'\necho "error: $*" >&2\nexit 255\n`, {
    mode: 0o755,
  });
  process.env.PATH = bin;
});
beforeEach(() => rmSync(join(bin, "ran"), { force: true }));
afterAll(() => {
  process.env.PATH = realPath;
  rmSync(bin, { recursive: true });
});

async function run(...args: string[]) {
  const printed = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    jest.spyOn(process[stream], "write").mockImplementation((text) => {
      printed[stream] += text;
      return true;
    });
  }
  const exitCode = await main(args).finally(() => jest.restoreAllMocks());
  return { exitCode, ...printed, ranPulumi: readdirSync(bin).includes("ran") };
}

const NAMES = COMMANDS.map(({ name }) => name);

test("every file in cli/commands is a listed command, which the lab relies on", () => {
  expect(readdirSync(join(ROOT, "cli/commands")).sort()).toEqual(NAMES.map((name) => `${name}.ts`).sort());
});

test.each(["help", "--help", "-h"])("%s lists the commands", async (word) => {
  const { exitCode, stdout } = await run(word);
  expect([exitCode, NAMES.filter((name) => !stdout.includes(`\n  ${name} `))]).toEqual([0, []]);
});

test.each(["--version", "-V", "version"])("%s prints the package's version", async (flag) => {
  expect(await run(flag)).toEqual({ exitCode: 0, stdout: `${version}\n`, stderr: "", ranPulumi: false });
});

describe.each(COMMANDS)("$name", ({ name }) => {
  test("prints its help, and does nothing else", async () => {
    const help = {
      exitCode: 0,
      stdout: expect.stringContaining(`Usage: etcd-on-gce ${name}`),
      stderr: "",
      ranPulumi: false,
    };
    expect(await run(name, "--help")).toEqual(help);
    expect(await run(name, "--stack", "dev", "-h")).toEqual(help);
    expect(await run("help", name)).toEqual(help);
  });
});

describe.each(COMMANDS)("$name", ({ name, failureCode }) => {
  test("rejects an empty --stack instead of using the selected stack", async () => {
    const stderr = expect.stringMatching(/--stack.*Give a value/);
    expect(await run(name, "--stack", "")).toEqual({
      exitCode: failureCode,
      stdout: "",
      stderr,
      ranPulumi: false,
    });
  });
});

// preview and etcdctl pass unknown flags on.
test.each(NAMES.filter((name) => name !== "preview" && name !== "etcdctl"))(
  "%s rejects an unknown flag, without printing its value",
  async (name) => {
    const { exitCode, stderr, ranPulumi } = await run(name, "--user=root:pass'word");
    expect([exitCode > 0, ranPulumi]).toEqual([true, false]);
    expect(stderr).toMatch(
      /^error: (unknown option '--user'|required option .*)\nRun `npx --no etcd-on-gce \w+ --help`/,
    );
  },
);

test.each([
  ["verfy", 2, /Did you mean verify/],
  ["up", 2, /^error: .*`pulumi up` instead\n$/],
  ["destroy --stack dev", 2, /^error: .*`pulumi destroy` instead\n$/],
  ["guard --format xml", 2, /--format.*'xml'.*markdown, json/],
  ["guard a b", 2, /too many arguments/],
  ["verify --format xml", 2, /--format.*'xml'.*text, json/],
  ["verify --expiry-days soon", 2, /--expiry-days.*soon/],
  ["ssh", 2, /missing .*'controller'/],
  ["ssh --stack", 2, /--stack.* missing/],
  ["ssh --stakc dev controller-0", 2, /Did you mean --stack/],
  ["etcdctl --on controller-1", 2, /missing .*'command'/],
  ["logs --since", 2, /--since.* missing/],
  ["credentials --stack dev", 1, /required option .*--output/],
  ["reboot controller-1", 1, /too many arguments/],
  ["recover --nonsense", 1, /unknown option '--nonsense'/],
])("%s exits with code %i, and says why", async (words, exitCode, why) => {
  const stderr = expect.stringMatching(why);
  expect(await run(...words.split(" "))).toEqual({ exitCode, stdout: "", stderr, ranPulumi: false });
});

test("Pulumi gets --cwd and --stack, and its error is shown without a stack trace", async () => {
  expect(await run("logs", "-C", "infra", "-s", "dev")).toMatchObject({
    exitCode: 2,
    stderr:
      "error: `pulumi stack export` failed: stack export --show-secrets --non-interactive --cwd infra --stack dev\n",
  });
});

describe("a flag that npm has taken", () => {
  const runWith = (variable: string, words: string) => {
    const [name, value] = variable.split("=");
    // `run` restores the environment.
    jest.replaceProperty(process, "env", { ...process.env, [`npm_config_${name}`]: value });
    return run(...words.split(" "));
  };

  test.each([
    ["stack=prod", "reboot", 1, "--stack"],
    ["stack=", "status", 2, "--stack"],
    ["cwd=infra", "defrag --stack prod", 1, "--cwd"],
    ["cluster=events", "defrag --stack prod", 1, "--cluster"],
    ["backup=latest", "etcdctl --stack prod get key", 2, "--backup"],
    ["dry_run=true", "restore latest --yes", 1, "--dry-run"],
    ["dry_run=true", "reboot --stack prod", 1, "--dry-run"],
  ])("%s stops `%s`", async (variable, words, exitCode, flag) => {
    const stderr = expect.stringContaining(`error: npm took ${flag} `);
    expect(await runWith(variable, words)).toEqual({ exitCode, stdout: "", stderr, ranPulumi: false });
  });

  test.each([
    ["stack=prod", "reboot --stack dev"],
    ["dry_run=true", "restore latest --dry-run --stack dev"],
    ["dry_run=", "reboot --stack dev"],
  ])("%s does not affect `%s`", async (variable, words) => {
    expect((await runWith(variable, words)).stderr).toMatch(/stack export .*--stack dev\n$/);
  });

  test("does not affect the guard", async () => {
    expect((await runWith("stack=prod", "guard tests/previews/nothing.json")).exitCode).toBe(0);
  });

  test("stops the command behind the real npm", async () => {
    const options = { cwd: ROOT, env: { PATH: `${bin}:${realPath}` }, reject: false };
    const { failed, stderr } = await execa(
      "npm",
      ["exec", "--loglevel=error", "--stack=prod", "--call", "node cli/bin.js reboot"],
      options,
    );
    // From version 12 on, npm rejects the flag itself.
    expect(stderr).toMatch(/npm took --stack|EUNKNOWNCONFIG.*--stack/s);
    expect([failed, readdirSync(bin)]).toEqual([true, ["pulumi"]]);
  });
});

test("without a terminal, a confirmation needs --yes", async () => {
  const { isTTY } = process.stdin;
  process.stdin.isTTY = false;
  try {
    await expect(confirm("Restore?", {})).rejects.toThrow("Add --yes");
    await expect(confirm("Restore?", { yes: true })).resolves.toBeUndefined();
  } finally {
    process.stdin.isTTY = isTTY;
  }
});

describe("cli/bin.js", () => {
  const start = (...args: string[]) =>
    execa(process.execPath, [join(ROOT, "cli/bin.js"), ...args], {
      env: { PATH: "/nowhere" },
      reject: false,
    });

  test("lets the guard wait for a preview that is still running", async () => {
    const script = '{ sleep 3; cat tests/previews/nothing.json; } | "$0" cli/bin.js guard';
    const { stdout } = await execa("sh", ["-c", script, process.execPath], {
      cwd: ROOT,
      env: { PATH: realPath },
    });
    expect(stdout).toContain("Safe");
  });

  test("says when Pulumi is not installed", async () => {
    const stderr = expect.stringMatching(/^error: pulumi is not on the PATH; install it: \S+$/);
    expect(await start("logs")).toMatchObject({ exitCode: 2, stderr });
  });

  test("exits quietly when the pipe is closed, as in `logs | head`", async () => {
    const script = `set -o pipefail; "$0" cli/bin.js help | true`;
    const ran = await execa("/bin/bash", ["-c", script, process.execPath], {
      cwd: ROOT,
      env: { PATH: realPath },
      stdin: "ignore",
      reject: false,
    });
    expect(ran).toMatchObject({ exitCode: 0, stderr: "" });
  });

  test("keeps a failing exit code when the pipe is closed", async () => {
    const args = [join(ROOT, "cli/bin.js"), "guard", join(ROOT, "tests/previews/data-disk-replaced.json")];
    const child = execa(process.execPath, args, { buffer: false, reject: false });
    child.stdout?.destroy();
    expect((await child).exitCode).toBe(1);
  });
});

test.each(["status", "verify", "logs", "ssh", "etcdctl", "backup", "restore", "defrag", "reboot", "preview"])(
  "%s takes either route to the controllers, but not both",
  async (name) => {
    const { stderr, ranPulumi } = await run(name, "--inside", "--outside", "controller-0");
    expect([stderr, ranPulumi]).toEqual([
      expect.stringContaining("'--outside' cannot be used with option '--inside'"),
      false,
    ]);
  },
);
