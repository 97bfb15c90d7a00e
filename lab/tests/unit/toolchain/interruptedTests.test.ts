import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

const { test } = needs("Linux");

const checkout = mkdtempSync(join(tmpdir(), "interrupted-"));
afterAll(() => rmSync(checkout, { recursive: true }));

const SCRIPTS = {
  "lab/bin/test": readFileSync(join(ROOT, "lab/bin/test"), "utf8"),
  "lab/bin/setup": "",
  "lab/toolchain/common.sh": "",
  "lab/toolchain/machine.sh": "",
  "lab/bin/lab": 'rmdir "$ETCD_LAB_DIR"; touch "$1"',
  npm: `[[ $2 != test:e2e ]] || { mkdir "$ETCD_LAB_TESTS/lab"; trap 'touch ended' TERM; }; sleep 600 & touch "\${2:-$1}"; wait`,
};

async function expectFiles(...names: string[]): Promise<void> {
  const missing = () => names.filter((name) => !existsSync(join(checkout, name)));
  for (let tries = 0; missing().length > 0 && tries < 2_000; tries++) await setTimeout(100);
  expect(missing()).toEqual([]);
}

test("SIGTERM to `npm run test:all` and to the reader of its output stops the tests and removes their labs", async () => {
  for (const [name, text] of Object.entries(SCRIPTS)) {
    mkdirSync(dirname(join(checkout, name)), { recursive: true });
    writeFileSync(join(checkout, name), `#!/bin/bash\n${text}`, { mode: 0o755 });
  }
  const env = { PATH: `${checkout}:${process.env.PATH}`, TMPDIR: checkout };
  const run = spawn("lab/bin/test", ["--all"], { cwd: checkout, env, detached: true });
  const ended = new Promise((resolve) => run.once("exit", resolve));
  await expectFiles("test", "test:e2e");
  run.stdout.destroy();
  run.stderr.destroy();
  process.kill(-Number(run.pid), "SIGTERM");
  await ended;
  await expectFiles("ended", "down");
});
