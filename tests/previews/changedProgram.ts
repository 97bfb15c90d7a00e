import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ProgramEdit } from "./cases.ts";

const ROOT = join(import.meta.dirname, "../..");
const PROGRAM = ["index.ts", "components", "client", "core", "remote", "package.json", "Pulumi.yaml"];

/** Copies the program and edits its source, as a pull request would. The caller must remove the directory. */
export function changedProgram(changes: readonly ProgramEdit[]): string {
  const dir = mkdtempSync(join(tmpdir(), "etcd-program-"));
  for (const path of [...PROGRAM, "Pulumi.lab.yaml"])
    cpSync(join(ROOT, path), join(dir, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(dir, "node_modules"));
  for (const [file, from, to] of changes) {
    const text = readFileSync(join(dir, file), "utf8");
    if (!text.includes(from)) throw new Error(`${file} has no ${JSON.stringify(from)}`);
    writeFileSync(
      join(dir, file),
      text.replace(from, () => to),
    );
  }
  return dir;
}
