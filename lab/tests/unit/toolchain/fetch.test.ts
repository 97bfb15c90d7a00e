import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Need, needs } from "../../../../tests/needs.ts";

// Setup's steps on an unreliable network, simulated by fake programs that fail.

const ROOT = resolve(import.meta.dirname, "../../../..");

let checkout: string;
beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "fetch-"));
  for (const path of ["lab/toolchain", "lab/hosts/image", "package-lock.json"])
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  mkdirSync(join(checkout, "bin"));
  fake("sleep", 'echo "$1" >>"$0.calls"');
});
afterEach(() => rmSync(checkout, { recursive: true }));

function fake(program: string, script: string): void {
  const file = join(checkout, "bin", program);
  writeFileSync(file, `#!/bin/bash\n${script}\n`);
  chmodSync(file, 0o755);
}

const FAILS = (times: number) =>
  `echo >>"$0.calls"; (($(wc -l <"$0.calls") > ${times})) || { echo "ECONNRESET" >&2; exit 1; }`;

const MOUNTS = {
  what: "root with CAP_SYS_ADMIN",
  isMet: () => spawnSync("unshare", ["--mount", "true"]).status === 0,
};

/** `before` is what a fake does before it fails. */
const STEPS: [step: string, program: string, before: string, required: Need[]][] = [
  ["node", "npm", "", []],
  // The real mmdebstrap also leaves its mounts behind when it is killed.
  ["image", "mmdebstrap", 'mkdir -p "$5/proc" && mount -t tmpfs none "$5/proc"', ["Linux", MOUNTS]],
  ["actionlint", "go", "[[ $1 == build ]] || { echo go1.99.0; exit; }", ["Linux"]],
];

function make(step: string) {
  const { status, stdout } = spawnSync(join(checkout, `lab/toolchain/steps/${step}.sh`), ["make"], {
    encoding: "utf8",
    env: { PATH: `${checkout}/bin:${process.env.PATH}`, ETCD_LAB_CACHE: join(checkout, "cache") },
  });
  return { status, stdout };
}

const calls = (program: string) => readFileSync(join(checkout, "bin", `${program}.calls`), "utf8");

describe.each(STEPS)("%s", (step, program, before, required) => {
  const { test } = needs(...required);

  test("succeeds on the third attempt after two failures", () => {
    fake(program, [before, FAILS(2)].join("\n"));
    expect(make(step).status).toBe(0);
    expect([calls(program), calls("sleep")]).toEqual(["\n\n\n", "2\n10\n"]);
  });

  test("gives up after three failures", () => {
    fake(program, [before, FAILS(9)].join("\n"));
    expect(make(step).status).toBe(1);
    expect(calls(program)).toBe("\n\n\n");
  });
});
