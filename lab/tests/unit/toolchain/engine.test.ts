import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";
import { machineOfSize } from "./machineOfSize.ts";

// How setup gets Pulumi, with a fake curl, installer and Go.

const { test } = needs("Linux");

const [, PINNED] =
  /pulumi\/pkg\/v3 v(\S+)/.exec(readFileSync(join(ROOT, "lab/toolchain/pulumi/go.mod"), "utf8")) ?? [];

/** Accepts only the flags with which Pulumi's own SDK calls the installer, in automation/cmd.ts. */
const INSTALLER = `[ "$1 $3 $5" = "--version --install-root --no-edit-path" ] || exit 1
mkdir "$4/bin" && cd "$4/bin"
for name in pulumi pulumi-language-nodejs pulumi-watch; do echo "echo v$2" >$name; chmod +x $name; done`;

let dir: string;

function fake(program: string, script: string): void {
  writeFileSync(join(dir, "bin", program), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
}

function fakeMachine(memoryMb: number, freeMb: number): void {
  for (const [program, script] of Object.entries(machineOfSize(memoryMb, freeMb))) fake(program, script);
}

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "engine-"));
  mkdirSync(join(dir, "bin"));
  fakeMachine(8000, 20_000);
  // This hides any Pulumi that is installed on the machine.
  fake("pulumi", "exit 1");
  fake("curl", `echo curl >>${dir}/calls; cp ${dir}/install.sh "\${@: -2:1}"`);
  fake(
    "go",
    `[[ $1 == build ]] || { echo go1.99.0; exit; }
    echo go >>${dir}/calls; out=\${@: -2:1}; echo "echo v${PINNED}" >"$out"; chmod +x "$out"`,
  );
});
afterEach(() => rmSync(dir, { recursive: true }));

/** Runs the step twice, because the second run must find nothing to do. Without an installer, curl fails. */
function getEngine(installer?: string) {
  if (installer) writeFileSync(join(dir, "install.sh"), installer);
  const step = (verb: string) =>
    execFileSync(join(ROOT, "lab/toolchain/steps/engine.sh"), [verb], {
      encoding: "utf8",
      stdio: "pipe",
      env: { PATH: `${dir}/bin:${process.env.PATH}`, ETCD_LAB_CACHE: join(dir, "cache") },
    }).trim();
  step("make");
  step("make");
  const path = step("path");
  expect(path).toContain(`${dir}/cache/engine/v${PINNED}`);
  return {
    host: step("host"),
    files: readdirSync(path),
    calls: readFileSync(join(dir, "calls"), "utf8").trim().split("\n"),
  };
}

test("with internet access, the pinned version is installed into the cache, and nothing is compiled", () => {
  fakeMachine(1970, 6800);
  expect(getEngine(INSTALLER)).toEqual({
    host: "official",
    files: ["OFFICIAL", "pulumi", "pulumi-language-nodejs", "pulumi-watch"],
    calls: ["curl"],
  });
});

test.each([
  ["cannot be downloaded", undefined],
  ["fails halfway", `${INSTALLER}; exit 1`],
  ["installs another version", `${INSTALLER}; echo "echo v3.1.0" >pulumi`],
  ["leaves out the language host", `${INSTALLER}; rm pulumi-language-nodejs`],
])("if the installer %s, Pulumi is built from source without a second attempt", (_, installer) => {
  expect(getEngine(installer)).toEqual({
    host: expect.stringContaining("stand-in"),
    files: ["pulumi", "pulumi-language-nodejs"],
    calls: ["curl", "go"],
  });
});

test("a machine that is too small for a build is told so before anything is compiled", () => {
  fakeMachine(1970, 20_000);
  expect(() => getEngine()).toThrow(/could not be downloaded.*\nmemory: .* needs 3500 MB\nInstall Pulumi/);
  expect(readFileSync(join(dir, "calls"), "utf8")).toBe("curl\n");
});
