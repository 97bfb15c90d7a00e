import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planOf } from "../../../core/plan/plan.ts";
import { NOTHING, runningCluster, settingsOf } from "../../unit/core/plan/cases.ts";
import { ROOT, read } from "../../unit/repository.ts";
import { BENCHMARKS, parseOptions } from "../options.ts";
import { SETTINGS } from "../settings.ts";

// The benchmarks take too long for CI. These checks catch the ways in which they break unnoticed.

test("every command in performance.md is valid, and together they cover all benchmarks", () => {
  const commands = [...read("docs/develop/performance.md").matchAll(/npm run bench(?: -- ([^`\n]+))?/g)];
  const named = commands.flatMap(([, args]) => {
    const options = parseOptions(args?.split(" ") ?? []);
    return options === "help" ? [] : [options.benchmark];
  });
  expect(new Set(named)).toEqual(new Set(Object.keys(BENCHMARKS)));
});

test.each(Object.entries(SETTINGS))("the program accepts the settings for %s", (name, settings) => {
  const before = /rollingRestart/i.test(name) ? runningCluster() : NOTHING;
  expect(planOf(before, settingsOf(settings)).refusals).toEqual([]);
});

test.each([
  ["sideways", "unknown benchmark: sideways"],
  ["up path", "unknown benchmark: up path"],
  ["--runs 0", "--runs: got 0"],
  ["--runs 1.5", "--runs: got 1.5"],
])("`bench %s` is refused", (args, message) => {
  expect(() => parseOptions(args.split(" "))).toThrow(message);
});

test("--help prints the usage and creates no lab", () => {
  const dir = mkdtempSync(join(tmpdir(), "bench-help-"));
  const { status, stdout } = spawnSync(process.execPath, ["tests/bench/main.ts", "--help"], {
    cwd: ROOT,
    encoding: "utf8",
    env: { ...process.env, TMPDIR: dir },
  });
  const labs = readdirSync(dir).filter((name) => name.startsWith("etcd-lab"));
  rmSync(dir, { recursive: true });
  expect([status, stdout, labs]).toEqual([0, expect.stringMatching(/^Usage: npm run bench/), []]);
});
