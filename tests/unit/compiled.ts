import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { ROOT } from "./repository.ts";

/**
 * Compiles a TypeScript program once for all tests of a file, and returns the path of a script for `node`. With tsx,
 * each start of the command-line tool would spend two CPU-seconds on loading its sources.
 *
 * Call this where `beforeAll` may be called. In every module, `__dirname` and `__filename` are those of the entry point.
 */
export function compiled(entryPoint: string): string {
  // Jest runs no hook if it skips every test, so the directory must not exist before `beforeAll`.
  const directory = join(tmpdir(), `etcd-compiled-${randomUUID()}`);
  const script = join(directory, "program.js");
  beforeAll(() => {
    mkdirSync(directory, { mode: 0o700 });
    execFileSync(join(ROOT, "node_modules/.bin/esbuild"), [
      entryPoint,
      "--bundle",
      "--platform=node",
      `--define:__dirname=${JSON.stringify(dirname(entryPoint))}`,
      `--define:__filename=${JSON.stringify(entryPoint)}`,
      "--log-level=error",
      `--outfile=${script}`,
    ]);
  });
  afterAll(() => rmSync(directory, { recursive: true }));
  return script;
}

/** Stands in for `npx --no etcd-on-gce` in a checkout. The real npx takes longer to start than the compiled tool. */
export const QUICK_NPX = '#!/bin/sh\nshift 2\nexec node cli/bin.js "$@"\n';

/**
 * Returns a directory of links to this checkout's files, in which `cli/bin.js`, and so every npm script that uses it,
 * starts the {@link compiled} tool. The real `cli/bin.js` is tested in cli/bin.test.ts and cli/main.test.ts.
 */
export function checkoutWithCompiledTool(): string {
  const tool = compiled(join(ROOT, "cli/main.ts"));
  const checkout = join(dirname(tool), "checkout");
  beforeAll(() => {
    mkdirSync(join(checkout, "cli"), { recursive: true });
    writeFileSync(join(checkout, "cli/bin.js"), `require(${JSON.stringify(tool)}).start();\n`);
    for (const name of readdirSync(ROOT))
      if (name !== "cli") symlinkSync(join(ROOT, name), join(checkout, name));
  });
  return checkout;
}
