import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { ROOT } from "./repository";

/**
 * Compiles a TypeScript program once for all tests of a file, and returns the path of a script for `node`. With tsx,
 * each start of the command-line tool would spend two CPU-seconds on loading its sources.
 *
 * Call this where `beforeAll` may be called. In every module, `__dirname` is the directory of the entry point.
 */
export function compiled(entryPoint: string): string {
  const directory = mkdtempSync(join(tmpdir(), "etcd-compiled-"));
  const script = join(directory, "program.js");
  beforeAll(() => {
    execFileSync(join(ROOT, "node_modules/.bin/esbuild"), [
      entryPoint,
      "--bundle",
      "--platform=node",
      `--define:__dirname=${JSON.stringify(dirname(entryPoint))}`,
      "--log-level=error",
      `--outfile=${script}`,
    ]);
  });
  afterAll(() => rmSync(directory, { recursive: true }));
  return script;
}
