import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { ROOT } from "../../lab/commands/shared/paths.ts";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";

// Tests the program in a project whose only change is its name.

const LINKED = [
  "client",
  "components",
  "core",
  "index.ts",
  "node_modules",
  "package.json",
  "remote",
  "tsconfig.json",
];
const COMMAND = 'pulumi config set --stack prod etcd-on-gce:quotaBackendBytes "$QUOTA"';

let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "renamed-project-"));
  for (const name of ["state", "home", "program"]) mkdirSync(join(directory, name));
  for (const name of LINKED) symlinkSync(join(ROOT, name), join(directory, "program", name));
  const project = readFileSync(join(ROOT, "Pulumi.yaml"), "utf8").replace(/^name: .*$/m, "name: platform");
  writeFileSync(join(directory, "program/Pulumi.yaml"), project);
  expect(await run("pulumi stack init prod")).toMatchObject({ exitCode: 0 });
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Runs a command from the docs or from an error message in the project directory. */
function run(line: string) {
  return execa("bash", ["-c", line], {
    cwd: join(directory, "program"),
    reject: false,
    all: true,
    extendEnv: false,
    env: {
      PATH: `${readToolchain().engineDir}:${process.env.PATH}`,
      HOME: directory,
      ETCD_LAB_ROOT: ROOT,
      PULUMI_HOME: join(directory, "home"),
      PULUMI_BACKEND_URL: `file://${directory}/state`,
      PULUMI_CONFIG_PASSPHRASE: "passphrase",
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_HIDE_NOTIFICATIONS: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    },
  });
}

test("a quota set with the runbook's command is not ignored: the run prints the command that moves the setting", async () => {
  expect(manualBlock("raise-quota")).toContain(`${COMMAND} &&\n`);
  expect(await run(filledIn(manualBlock("select-quota"), { QUOTA: "4294967296" }) + COMMAND)).toMatchObject({
    exitCode: 0,
  });
  let output = "";
  for (const command of ["preview", "up --yes --skip-preview"]) {
    const { exitCode, all = "" } = await run(`pulumi ${command} --stack prod --non-interactive`);
    output = all;
    expect(exitCode).not.toBe(0);
    expect(output).toContain("1 problem in the settings; nothing was changed:");
    expect(output).not.toMatch(/\bplugin\b/);
  }
  const move = /platform:quotaBackendBytes: (pulumi config get .*)$/m.exec(output)?.[1] ?? "false";
  expect(await run(move)).toMatchObject({ exitCode: 0 });
  expect((await run("pulumi config get platform:quotaBackendBytes")).stdout).toBe("4294967296");
});

test("Pulumi passes loosely typed values to the program without reporting errors of its own", async () => {
  for (const words of ["zones us-west1-b,us-west1-c", "canIpForward True", "controllerCount 4"]) {
    expect(await run(`pulumi config set --stack prod ${words}`)).toMatchObject({ exitCode: 0 });
  }
  const { all = "" } = await run("pulumi preview --stack prod --non-interactive");
  expect(all).toContain("1 problem in the settings; nothing was changed:\n");
  expect(all).toContain("controllerCount: got 4");
});
