import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import type { ListedStack } from "../../../cli/init/goal/backend.ts";
import { exportsOf } from "../../../cli/stack/envFile.ts";
import { needs } from "../../needs.ts";
import { envFileAfterInit } from "../../stacks/envFile.ts";

const PROJECT = "my-dev-project";
const EARLIER_FILE = `export PROJECT=${PROJECT}\nexport PULUMI_BACKEND_URL="gs://$PROJECT-pulumi"\nexport MINE=kept\n`;
const WITH_PASSPHRASE: ListedStack = {
  name: "new",
  backendUrl: "file:///state",
  resources: 1,
  isInPulumiCloud: false,
};

const afterInit = (envFile: string, ownStack?: ListedStack) => envFileAfterInit(PROJECT, envFile, ownStack);

/** Looks for a passphrase in the order of Pulumi's `readPassphrase`. */
const READ_PASSPHRASE = `
if printenv PULUMI_CONFIG_PASSPHRASE; then :
elif file=$(printenv PULUMI_CONFIG_PASSPHRASE_FILE) && [ -n "$file" ]; then head -n 1 "$file" 2>/dev/null || echo fails
else echo prompts
fi`;

const SHELLS = Object.entries({ bash: test, zsh: needs("zsh").test });

for (const [shell, test] of SHELLS) {
  test(`in ${shell}, a byte order mark makes the file run no command`, () => {
    const [firstLine] = afterInit("").split("\n");
    // The shell reports each command that it tries to run, and finds none.
    const script = `PATH=/nowhere\n\uFEFF${firstLine}\necho next line`;
    const { stdout, stderr } = spawnSync(shell, ["-c", script], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "pipe"],
      env: { PATH: process.env.PATH, HOME: "/nowhere" },
    });
    expect([stdout, stderr.trim().split("\n")]).toEqual(["next line\n", [expect.stringContaining("#")]]);
  });

  const passphraseAfter = (envFiles: readonly string[], env: NodeJS.ProcessEnv = {}) =>
    execFileSync(shell, ["-euc", [...envFiles, READ_PASSPHRASE].join("\n")], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "inherit"],
      env: { PATH: process.env.PATH, HOME: "/nowhere", ...env },
    }).trim();

  test.each([
    ["a file that init creates", () => afterInit("")],
    ["an earlier release's file after init", () => afterInit(EARLIER_FILE)],
    [
      "the file of a stack that has moved to a KMS key",
      () => afterInit(afterInit("", WITH_PASSPHRASE).replace(WITH_PASSPHRASE.backendUrl, "gs://moved")),
    ],
  ])(`in ${shell}, %s lets Pulumi neither prompt for a passphrase nor use an empty one`, (_, envFile) => {
    const text = envFile();
    for (const env of [{}, { PULUMI_CONFIG_PASSPHRASE: "" }, { PULUMI_CONFIG_PASSPHRASE_FILE: "/dev/null" }])
      expect(passphraseAfter([text], env)).toBe("fails");
  });

  test.each([
    ["at a prompt", {}, "prompts"],
    ["in a variable", { PULUMI_CONFIG_PASSPHRASE: "mine" }, "mine"],
    [
      "in a file",
      { PULUMI_CONFIG_PASSPHRASE_FILE: import.meta.filename },
      readFileSync(import.meta.filename, "utf8").split("\n")[0],
    ],
  ])(
    `in ${shell}, a stack gets its passphrase %s after another stack's file was sourced`,
    (_, env, expected) => {
      for (const before of ["", afterInit("")])
        expect(passphraseAfter([afterInit(""), afterInit(before, WITH_PASSPHRASE)], env)).toBe(expected);
    },
  );
}

describe("the reader", () => {
  const backendAfter = (lines: string) => exportsOf(`export PROJECT=acme\n${lines}\n`).PULUMI_BACKEND_URL;

  test.each([
    'export PULUMI_BACKEND_URL="gs://$PROJECT"-pulumi',
    `export PULUMI_BACKEND_URL=gs://\${PROJECT}-pulumi/etcd  # A comment.`,
    "  export PULUMI_BACKEND_URL='gs://$PROJECT'",
    "export PULUMI_BACKEND_URL=gs://first\nexport PULUMI_BACKEND_URL=gs://second",
    "export PULUMI_BACKEND_URL=gs://first\nPULUMI_BACKEND_URL=gs://second",
    'export PULUMI_BACKEND_URL="gs://$PROJECT"\nexport PROJECT=other',
    'BUCKET=$PROJECT-state\nexport PULUMI_BACKEND_URL="gs://$BUCKET"\n# export PULUMI_BACKEND_URL=gs://old',
    "export PULUMI_BACKEND_URL=''",
    `${afterInit("")}export PULUMI_BACKEND_URL=gs://appended`,
    `${afterInit("", WITH_PASSPHRASE)}export PULUMI_BACKEND_URL=file:///appended`,
    "export PULUMI_BACKEND_URL=gs://kept\nif true; then\n  export OTHER=1\nfi",
  ])("agrees with bash about %j", (lines) => {
    const script = `export PROJECT=acme\n${lines}\nprintenv PULUMI_BACKEND_URL`;
    expect(`${backendAfter(lines)}\n`).toBe(execFileSync("bash", ["-c", script], { encoding: "utf8" }));
  });

  test.each([
    "PULUMI_BACKEND_URL=gs://not-exported",
    "export PULUMI_BACKEND_URL=gs://$USER-state",
    "export PULUMI_BACKEND_URL=file://~/state",
    "export PULUMI_BACKEND_URL=gs://first\nexport PULUMI_BACKEND_URL=$(cat url)",
    "export PULUMI_BACKEND_URL=gs://first\nunset PULUMI_BACKEND_URL",
    "export PULUMI_BACKEND_URL=gs://first\nsource ./local.env",
    "export PULUMI_BACKEND_URL=gs://first\nif false; then\nexport PULUMI_BACKEND_URL=gs://second\nfi",
    "false &&\nexport PULUMI_BACKEND_URL=gs://skipped",
    ": <<END\nexport PULUMI_BACKEND_URL=gs://text\nEND",
  ])("gives no backend for %j", (lines) => {
    expect(backendAfter(lines)).toBeUndefined();
  });
});

test("init keeps the user's lines, and does not add its own twice", () => {
  expect(afterInit(afterInit(""))).toBe(afterInit(""));
  for (const ownStack of [undefined, WITH_PASSPHRASE]) {
    const once = afterInit(EARLIER_FILE, ownStack);
    expect(once).toContain("export MINE=kept\n");
    expect(afterInit(once, ownStack)).toBe(once);
  }
});
