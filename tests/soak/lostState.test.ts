import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { ROOT } from "../../lab/commands/shared/paths.ts";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";

// Follows the runbook for a removed stack with the real Pulumi. What matters here is what its backend keeps and
// overwrites, so a folder stands in for the bucket, and a program with one secret for the cluster. No lab is started.

const RUNBOOK = "docs/operate/disasters.md#recover-the-state";
const PROGRAM = `
const pulumi = require("@pulumi/pulumi");
if (process.env.REFUSE) throw new Error("refused");
new pulumi.ComponentResource("etcd-on-gce:index:EtcdCluster", "etcd");
exports.key = new pulumi.Config().requireSecret("key");
`;
/** gcloud's `storage ls --long URL` and `storage cp FROM TO`, for file:// URLs. */
const GCLOUD = `gcloud() {
  local words=() word
  for word; do [[ $word == --* ]] || words+=("\${word#file://}"); done
  case "$1 $2" in
    "storage ls") find "\${words[2]}" -type f ! -name '*.attrs' -printf '%s file://%p\\n' | sort -k2 ;;
    "storage cp") cp "\${words[2]}" "\${words[3]}" ;;
    *) return 1 ;;
  esac
}`;

const dir = mkdtempSync(join(tmpdir(), "lost-state-"));
afterAll(() => rmSync(dir, { recursive: true }));

function shell(script: string, reject = true) {
  const env = {
    PATH: `${readToolchain().engineDir}:${process.env.PATH}`,
    ETCD_LAB_ROOT: ROOT,
    PULUMI_HOME: join(dir, "home"),
    PULUMI_CONFIG_PASSPHRASE: "test",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_HIDE_NOTIFICATIONS: "true",
  };
  const options = { cwd: dir, env, reject, all: true, stdin: "ignore" } as const;
  return execa("bash", ["-ec", `${GCLOUD}\nsource ./Pulumi.prod.env\n${script}`], options);
}

const status = async () => (await shell(`node "${ROOT}/cli/bin.js" status --stack prod`, false)).stderr;

test("a removed stack is recovered as documented, even after `stack init` and `up` have overwritten the .bak file", async () => {
  const env = `export PULUMI_BACKEND_URL=file://${dir}/bucket PULUMI_DIY_BACKEND_GZIP=true\n`;
  mkdirSync(join(dir, "bucket"));
  symlinkSync(join(ROOT, "node_modules"), join(dir, "node_modules"));
  writeFileSync(join(dir, "Pulumi.prod.env"), env);
  writeFileSync(join(dir, "Pulumi.yaml"), "name: etcd-on-gce\nruntime: nodejs\n");
  writeFileSync(join(dir, "package.json"), '{ "main": "index.js" }');
  writeFileSync(join(dir, "index.js"), PROGRAM);
  await shell(`
    pulumi stack init prod
    pulumi config set --secret key the-ca-key
    pulumi up --yes --skip-preview
    git init -q && git add Pulumi.prod.yaml
    git -c user.name=test -c user.email=test@example.com -c commit.gpgSign=false commit -qm stack
    pulumi stack rm --force --yes prod`);
  expect(await status()).toContain(RUNBOOK);

  await shell("pulumi stack init prod && ! REFUSE=1 pulumi up --yes --skip-preview");
  expect(await status()).toContain(RUNBOOK);

  const list = manualBlock("list-state-copies");
  const copy = manualBlock("recover-state");
  const copies = (await shell(list)).stdout.split("\n").map((line) => line.split(" "));
  const [, largest = ""] = copies.toSorted(([a], [b]) => Number(b) - Number(a))[0] ?? [];
  await shell(filledIn(copy, { COPY: largest }));

  await shell("pulumi up --yes --skip-preview --expect-no-changes --stack prod");
  expect((await shell("pulumi stack output --show-secrets --stack prod key")).stdout).toBe("the-ca-key");
});
