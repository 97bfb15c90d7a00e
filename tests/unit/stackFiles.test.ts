import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { readLocalProject } from "../../cli/init/observe/files.ts";
import { readYaml, requireValidSettings } from "../../cli/preflight/stackFile.ts";
import { strayKeys } from "../../core/settings/strayKeys.ts";
import { isStackFile, ROOT } from "./repository.ts";

// This is the only test that reads the checkout's own stacks. They belong to the user, so it checks only that they are
// valid, whichever of them exist. Other tests use the copies in tests/stacks.

test.each(readdirSync(ROOT).filter(isStackFile))("%s is valid", (file) => {
  const check = file.endsWith(".env") ? checkSyntax : checkSettings;
  expect(() => check(file)).not.toThrow();
});

function checkSyntax(file: string): void {
  execFileSync("bash", ["-n", join(ROOT, file)], { stdio: "pipe" });
}

/** Checks the settings as `init` does, which leaves out encrypted values and the program's own keys. */
function checkSettings(file: string): void {
  const { name, settings } = readLocalProject(ROOT, file.replace(/^Pulumi\.|\.yaml$/g, ""));
  expect(strayKeys(Object.keys(readYaml(join(ROOT, file)).config ?? {}), name)).toEqual([]);
  requireValidSettings(settings);
}
