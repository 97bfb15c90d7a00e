import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { ENDED_EARLY } from "../../core/plan/messages.ts";
import { ROOT } from "../../lab/commands/shared/paths.ts";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { installInto } from "../installed.ts";

// How a run ends, with the real engine and SDK. These cases need no lab, because they end before any provider is used.
// The state has one resource, `held-back`, which no case registers: Pulumi deletes it if the run counts as successful.

const directory = mkdtempSync(join(tmpdir(), "ends-early-"));
const UP = ["up", "--yes", "--skip-preview"];
const HELD_BACK = 'new pulumi.Stash("held-back", { input: 1 });';

const PREAMBLE = `const pulumi = require("@pulumi/pulumi");
const never = new Promise(() => {});
const cluster = (args, opts) => new (require("etcd-on-gce").EtcdCluster)("etcd", { etcdVersion: "3.6.18", sshReach: "iap", ...args }, opts);
// A component under the same rule that needs no provider, and creates its child after its constructor has returned.
function part(name, input) {
  const registration = require("etcd-on-gce/dist/components/engine/failClosed").failUntilRegistered(name);
  const parent = new pulumi.ComponentResource("test:index:Part", name, {}, { transformations: [registration.track] });
  registration.constructed(() => []);
  return Promise.resolve().then(() => new pulumi.Stash(name + "-child", { input }, { parent }));
}
`;

function pulumi(args: readonly string[]) {
  return execa(join(readToolchain().engineDir, "pulumi"), [...args, "--non-interactive"], {
    cwd: join(directory, "program"),
    reject: false,
    all: true,
    extendEnv: false,
    env: {
      PATH: process.env.PATH,
      ETCD_LAB_ROOT: ROOT,
      PULUMI_HOME: join(directory, "home"),
      PULUMI_BACKEND_URL: `file://${directory}`,
      PULUMI_CONFIG_PASSPHRASE: "passphrase",
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_HIDE_NOTIFICATIONS: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    },
  });
}

function run(program: string, args = UP) {
  writeFileSync(join(directory, "program/index.js"), PREAMBLE + program);
  return pulumi(args);
}

const isKept = () =>
  readFileSync(join(directory, ".pulumi/stacks/probe/dev.json"), "utf8").includes("::held-back");

/** Returns the output of a run that must fail and delete nothing. */
async function failed(running: ReturnType<typeof run>): Promise<string> {
  const { failed, all = "" } = await running;
  expect({ failed, isKept: isKept(), all }).toEqual({ failed: true, isKept: true, all });
  return all;
}

beforeAll(async () => {
  installInto(directory);
  mkdirSync(join(directory, "program"));
  writeFileSync(
    join(directory, "program/Pulumi.yaml"),
    "name: probe\nruntime: { name: nodejs, options: { typescript: false, nodeargs: --no-deprecation } }\n",
  );
  expect(await pulumi(["stack", "init", "dev"])).toMatchObject({ exitCode: 0 });
});
beforeEach(async () => {
  if (!isKept()) expect(await run(HELD_BACK)).toMatchObject({ exitCode: 0 });
});
afterAll(() => rmSync(directory, { recursive: true }));

describe("the language host", () => {
  test("lets the SDK report success for a program that has stalled, so that Pulumi deletes the rest", async () => {
    await run('new pulumi.Stash("held-back", { input: never });');
    expect(isKept()).toBe(false);
  });

  test("applies the runtime options, and Ctrl-C ends the program", async () => {
    const running = run(`process.on("SIGINT", () => { console.log("got SIGINT"); process.exit(130); });
      pulumi.log.info("waiting with " + [process.execArgv, process.env.PULUMI_NODEJS_TYPESCRIPT ?? "no TypeScript"]);
      setTimeout(() => {}, 120000);`);
    running.stdout?.on("data", (chunk) => {
      if (!running.nodeChildProcess.killed && String(chunk).includes("waiting with")) running.kill("SIGINT");
    });
    const output = await failed(running);
    expect(output).toContain("waiting with --no-deprecation,no TypeScript");
    expect(output).toContain("got SIGINT");
  });
});

test.each([
  [
    "an input never resolves, and a message about the cluster blocks Pulumi's log",
    'const etcd = cluster({ image: pulumi.output(never) }); pulumi.log.info("hi", etcd); module.exports = etcd.outputs();',
    "input never resolves",
  ],
  ["the constructor's error is caught", "try { cluster({ controllerCount: 2 }); } catch {}", "caught it"],
  ["the program exits with code 0", "cluster(); process.exit(0);", "called process.exit(0)"],
  [
    "an exit listener reports success",
    'process.on("exit", () => process.exit(0)); part("blue", never);',
    "blue-child",
  ],
  [
    "only one of two clusters finishes",
    'part("blue", never); part("green", 1);',
    "Not registered: blue-child.",
  ],
])("if %s, the run fails and says so once", async (_, program, cause) => {
  const output = await failed(run(program));
  expect(output).toContain(cause);
  expect(output.split("Diagnostics:")[1]?.split(ENDED_EARLY)).toHaveLength(2);
  expect(output).not.toContain("still active");
});

test("a preview that stalls has an error, and no deletions", async () => {
  const { failed, stdout } = await run('part("blue", never);', ["preview", "--json"]);
  const { diagnostics, steps } = JSON.parse(stdout);
  expect([failed, stdout]).toEqual([true, expect.stringContaining(ENDED_EARLY)]);
  expect(diagnostics).toContainEqual(expect.objectContaining({ severity: "error" }));
  expect(steps).not.toContainEqual(expect.objectContaining({ op: "delete" }));
});

test.each([
  ["a wrong setting", "cluster({ controllerCount: 2 });", "controllerCount"],
  [
    "a refusal that follows a warning about an option",
    'module.exports = cluster({ image: pulumi.secret("debian") }, { protect: true }).outputs();',
    "got a secret",
  ],
  ["an error of the engine", 'part("blue", 1); part("blue", never);', "Duplicate resource URN"],
])("a run that has failed with %s gets no second error", async (_, program, error) => {
  const output = await failed(run(program));
  expect(output).toContain(error);
  expect(output).not.toContain(ENDED_EARLY);
  expect(output).not.toContain("non-zero exit code");
});

test("a refusal is printed even if a message about the cluster blocks Pulumi's log", async () => {
  const program = `const etcd = cluster({ image: pulumi.secret("debian") });
    pulumi.log.info("hi", etcd); module.exports = etcd.outputs();`;
  const output = await failed(run(program));
  expect(output).toContain("got a secret");
  expect(output).not.toContain(ENDED_EARLY);
});

test.each(["1", "never"])("the program's own exit code is kept, with the input %s", async (input) => {
  const output = await failed(run(`part("blue", ${input}); process.exitCode ??= 7;`));
  expect(output).toContain("exit code: 7");
  expect(output).not.toContain(ENDED_EARLY);
});

test("a resource that --target skips counts as registered", async () => {
  const targeted = await run(`${HELD_BACK} part("skipped", 1);`, [...UP, "--target", "**::held-back"]);
  expect(targeted).toMatchObject({ exitCode: 0 });
});

test("the protection does not depend on a resource that --exclude keeps out of the state", async () => {
  const program = `const { createProtection } = require("etcd-on-gce/dist/components/resources/protection");
    const resources = ["held-back", "excluded"].map((name) => new pulumi.Stash(name, { input: 1 }));
    createProtection("etcd-protection", true, resources);`;
  for (const args of [[...UP, "--exclude", "**::excluded"], UP]) {
    const { exitCode, all } = await run(program, args);
    expect({ exitCode, all }).toEqual({ exitCode: 0, all });
  }
});
