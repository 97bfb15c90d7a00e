import { spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

// Setup on a VM whose automatic upgrades hold apt's locks. The fake apt-get prints the messages of apt 2.6.

const { test } = needs("Linux");

const LOCKS = { update: "/var/lib/apt/lists/lock", install: "/var/lib/dpkg/lock-frontend" };

let checkout: string;

function fake(program: string, script: string): void {
  writeFileSync(join(checkout, "bin", program), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}

/** Makes one of apt-get's commands fail until setup has slept for this long. */
function lock(command: keyof typeof LOCKS, seconds: number): void {
  const error = `E: Could not get lock ${LOCKS[command]}. It is held by process 812 (unattended-upgr)`;
  // `check` takes the same lock as `install`.
  fake(
    "apt-get",
    `[[ \${1/check/install} != ${command} ]] || (($(<slept) >= ${seconds})) || { echo "${error}" >&2; exit 100; }`,
  );
}

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "apt-"));
  cpSync(join(ROOT, "lab/toolchain"), join(checkout, "lab/toolchain"), { recursive: true });
  mkdirSync(join(checkout, "bin"));
  writeFileSync(join(checkout, "slept"), "0");
  // Only the steps sleep for whole seconds. Setup's own polling has to take real time.
  fake("sleep", '[[ $1 != *.* ]] || exec /bin/sleep "$1"; echo $(($(<slept) + $1)) >slept');
  // These overrides make each step find its package missing until apt-get has run, and leave this machine alone.
  const step = join(checkout, "lab/toolchain/steps/packages.sh");
  const overrides = `missing() { [[ -n \${packages:-} ]] || echo jq; }; keep_services_down() { cp slept policy; }\n`;
  writeFileSync(step, readFileSync(step, "utf8").replace(/^run_step_script /m, `${overrides}$&`));
  appendFileSync(
    join(checkout, "lab/toolchain/go.sh"),
    `command() { [[ $2 != go ]] && builtin command "$@"; }; can_get_go() { :; }
    find_go() { [[ -n \${lock:-} || -e $CACHE/.install-go.lock ]] && echo true; }\n`,
  );
});
afterEach(() => rmSync(checkout, { recursive: true }));

/** Runs a step as setup does, with its output in a log. */
function runStep(step: string) {
  const script = `source lab/toolchain/common.sh; source lab/toolchain/progress.sh; begin ${step} Step fix; finish ${step}`;
  const { status, stdout, stderr } = spawnSync("bash", ["--norc", "-euc", script], {
    cwd: checkout,
    encoding: "utf8",
    env: { PATH: `${checkout}/bin:${process.env.PATH}`, ETCD_LAB_CACHE: join(checkout, "cache") },
  });
  return { status, stdout, stderr, slept: Number(readFileSync(join(checkout, "slept"), "utf8")) };
}

test.each([
  ["packages", "update"],
  ["packages", "install"],
  ["go", "update"],
  ["go", "install"],
] as const)("the step %s waits while `apt-get %s` is locked out, and says once for what", (step, command) => {
  lock(command, 30);
  const { status, stdout } = runStep(step);
  expect(stdout.match(/Waiting.*/g)).toEqual([
    expect.stringContaining(`process 812 (unattended-upgr) holds ${LOCKS[command]}.`),
  ]);
  expect(status).toBe(0);
});

test.each(["update", "install"] as const)(
  "upgrades that lock out `apt-get %s` can still restart their services",
  (command) => {
    lock(command, 30);
    runStep("packages");
    const sleptBeforePolicy = Number(readFileSync(join(checkout, "policy"), "utf8"));
    expect(sleptBeforePolicy).toBe(30);
  },
);

test("setup gives up after 20 minutes, and blames the lock", () => {
  lock("install", 9999);
  expect(runStep("packages")).toMatchObject({
    status: 1,
    slept: 1200,
    stderr: expect.stringContaining("apt is still locked after 20 minutes: process 812 (unattended-upgr)"),
  });
});

test("any other error of apt is shown after the usual retries", () => {
  fake("apt-get", "echo 'E: Failed to fetch' >&2; exit 100");
  expect(runStep("packages")).toMatchObject({
    status: 1,
    slept: 12,
    stdout: expect.not.stringContaining("Waiting"),
    stderr: expect.stringContaining("E: Failed to fetch"),
  });
});
