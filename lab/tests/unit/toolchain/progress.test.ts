import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

const { test } = needs("Linux");

/** Runs `script` with progress.sh and fake steps. */
function runSteps(steps: Record<string, string>, script: string) {
  const dir = mkdtempSync(join(tmpdir(), "progress-"));
  mkdirSync(join(dir, "steps"));
  for (const [name, body] of Object.entries(steps))
    writeFileSync(join(dir, `steps/${name}.sh`), `#!/bin/bash\n[[ $1 == make ]] || exit 1\n${body}\n`, {
      mode: 0o755,
    });
  const prelude = `source "$ROOT/lab/toolchain/common.sh"; source "$ROOT/lab/toolchain/progress.sh"
    TOOLCHAIN=${dir}; trap stop_steps EXIT`;
  const result = spawnSync("bash", ["--norc", "-euc", `${prelude}\n${script}`], {
    cwd: dir,
    encoding: "utf8",
    env: { ...process.env, ROOT, ETCD_LAB_CACHE: dir },
  });
  rmSync(dir, { recursive: true });
  return result;
}

test("a failed step is reported with its log at once, even while setup waits for another", () => {
  const { status, stderr } = runSteps(
    { slow: "sleep 3600", broken: "echo 'no space left'; exit 1" },
    `begin slow Slow fix; begin broken Unpacking "free some space"; finish slow broken`,
  );
  expect([status, stderr]).toEqual([
    1,
    expect.stringMatching(/^✗ Unpacking failed .*\n {4}no space left\nWhat to do: free some space, then/),
  ]);
});
