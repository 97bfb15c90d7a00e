import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import execa from "execa";
import { makeRoot } from "../../companyPki";
import { filledIn, manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";
import { exportOf, filesOf, outputsSignedBy } from "../cli/commands/credentialsStack";
import { checkoutWithCompiledTool } from "../compiled";

const COPY = filledIn(manualBlock("copy-credentials"), { NODE: "cp-1" });
const CHECKOUT = checkoutWithCompiledTool();
const OUTPUTS = outputsSignedBy(makeRoot());
const OLD_FILES = { "ca.pem": "old CA", "client.pem": "old certificate", "client-key.pem": "old key" };

let dir: string;
let onNode: string;

const writeProgram = (name: string, script: string) =>
  writeFileSync(join(dir, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const filesOnNode = () =>
  Object.fromEntries(readdirSync(onNode).map((name) => [name, readFileSync(join(onNode, name), "utf8")]));
const temporaryKeys = () =>
  readdirSync(join(dir, "tmp"), { recursive: true }).filter((path) => String(path).endsWith(".pem"));

/** The tool is the real one. The control plane node is a directory, where `ssh HOST sudo COMMAND` runs the command. */
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-control-plane-"));
  onNode = join(dir, "node/etc/kubernetes/etcd");
  for (const path of [onNode, join(dir, "bin"), join(dir, "tmp")]) mkdirSync(path, { recursive: true });
  for (const [name, text] of Object.entries(OLD_FILES)) writeFileSync(join(onNode, name), text);
  writeFileSync(join(dir, "Pulumi.prod.env"), "export PULUMI_BACKEND_URL=gs://acme-prod-pulumi\n");
  writeFileSync(join(dir, "state"), exportOf(OUTPUTS));
  writeProgram("pulumi", "cat state");
  writeProgram("npx", `shift 2\nexec '${process.execPath}' '${CHECKOUT}/cli/bin.js' "$@"`);
  writeProgram("ssh", `shift 2\nexec sh -c "$(echo "$*" | sed 's| /| node/|g')"`);
});
afterEach(() => rmSync(dir, { recursive: true }));

const SHELLS = Object.entries({ bash: test, zsh: needs("zsh").test });

for (const [shell, test] of SHELLS) {
  const paste = () =>
    execa(shell, ["-c", COPY], {
      cwd: dir,
      env: { PATH: `${dir}/bin:${process.env.PATH}`, TMPDIR: join(dir, "tmp") },
      stdin: "ignore",
      reject: false,
    });

  test(`in ${shell}, the block replaces the API server's files, and keeps no copy`, async () => {
    expect(await paste()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("https://10.7.0.10:2379"),
    });
    expect([filesOnNode(), temporaryKeys()]).toEqual([filesOf(OUTPUTS), []]);
    expect(statSync(join(onNode, "client-key.pem")).mode & 0o777).toBe(0o600);
  });

  test.each([
    ["the login has expired", () => writeProgram("pulumi", "echo 'error: invalid_grant' >&2; exit 255")],
    ["the stack's env file is missing", () => rmSync(join(dir, "Pulumi.prod.env"))],
    ["the node cannot be reached", () => writeProgram("ssh", "exit 255")],
  ])(`in ${shell}, the block fails and copies nothing if %s`, async (_, breakIt) => {
    breakIt();
    const { failed } = await paste();
    expect([failed, filesOnNode(), temporaryKeys()]).toEqual([true, OLD_FILES, []]);
  });
}
