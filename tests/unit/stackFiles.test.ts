import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { inNamespace, isEncrypted, readYaml, requireValidSettings } from "../../cli/preflight/stackFile";
import { strayKeys } from "../../core/settings/strayKeys";
import { FILES, ROOT } from "./repository";

// This is the only test that reads the checkout's own stacks. They belong to the user, so it checks only that they are
// valid, whichever of them exist. Other tests use the copies in tests/stacks.

const PROJECT = String(readYaml(join(ROOT, "Pulumi.yaml")).name);

test.each(FILES.filter((file) => /^Pulumi\.[^/]+\.(yaml|env)$/.test(file)))("%s is valid", (file) => {
  const check = file.endsWith(".env") ? checkSyntax : checkSettings;
  expect(() => check(join(ROOT, file))).not.toThrow();
});

function checkSyntax(path: string): void {
  execFileSync("bash", ["-n", path], { stdio: "pipe" });
}

function checkSettings(path: string): void {
  const { config } = readYaml(path);
  expect(strayKeys(Object.keys(config ?? {}), PROJECT)).toEqual([]);
  // Only the stack's own key can decrypt a secret.
  const readable = Object.entries(inNamespace(config, PROJECT)).filter(([, value]) => !isEncrypted(value));
  requireValidSettings(Object.fromEntries(readable));
}
