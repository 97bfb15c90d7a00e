// Measures the settings and the guard at their ceilings, and at a tenth of them: `node tests/bench/largeInput.ts`.
// Each case runs in a process of its own, with a cap on its heap and its time.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runGuard } from "../../cli/commands/guard.ts";
import { readInput } from "../../cli/guard/input.ts";
import { settingChanges } from "../../core/plan/changes.ts";
import {
  resolveSettings,
  SETTING_NAMES,
  SettingsError,
  settingNamed,
  settingsArgs,
} from "../../core/settings/index.ts";
import { MAX_CHARACTERS } from "../../core/settings/kinds.ts";
import { changes, preview, stack, step } from "../unit/cli/guard/steps.ts";
import { REQUIRED } from "../unit/core/settings/parsed.ts";

const HEAP_MIB = 1024;
const LIMIT_MS = 120_000;

const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: Math.floor(count) }, (_, index) => make(index));
const range = (n: number): string => `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}/32`;

/** Texts of about this length that are hard for a parser or a regular expression. */
function awkwardTexts(length: number): string[] {
  const repeated = (part: string): string => part.repeat(Math.floor((length - 20) / part.length));
  return [
    `a${repeated(" ")}b`,
    `https://${repeated("a")}?`,
    `${repeated("arm64")}/`,
    repeated("a,"),
    repeated("a."),
    times(length / 12, (n) => `ca-${n + 1}=a`).join(),
  ];
}

/** Validates a long list, and describes a run that removes its first entry. */
function changeList(name: string, entries: readonly string[]): void {
  const was = resolveSettings({ ...REQUIRED, [name]: entries }).settings;
  const now = resolveSettings({ ...REQUIRED, [name]: entries.slice(1) }).settings;
  settingChanges(was, now);
  settingNamed(name)?.takesAway(entries, entries.slice(1), now);
}

/** Each case gets its share of the ceiling. */
const SETTINGS_CASES: Readonly<Record<string, (share: number) => void>> = {
  "Six invalid values for each setting"(share) {
    for (const text of awkwardTexts(MAX_CHARACTERS * share))
      for (const name of SETTING_NAMES) {
        try {
          resolveSettings(settingsArgs({ ...REQUIRED, [name]: text }));
        } catch (error) {
          if (!(error instanceof SettingsError)) throw error;
        }
      }
  },
  "A change of source ranges": (share) =>
    changeList("apiServerSourceRanges", times((MAX_CHARACTERS * share) / 16, range)),
  "A change of DNS names": (share) =>
    changeList(
      "memberDnsNames",
      times((MAX_CHARACTERS * share) / 16, (n) => `a${n}.example`),
    ),
};

const GUARD_CASES: Readonly<Record<string, (share: number) => object>> = {
  "`guard`: 50,000 deleted VMs, in 128 MiB": (share) =>
    preview([
      stack(),
      ...times(49_999 * share, (n) => step("delete", "vm", `vm-${n}`, { old: { a: "a".repeat(2450) } })),
    ]),
  "`guard`: 50,000 violations": (share) =>
    preview([stack(), ...times(49_999 * share, (n) => step("create", "local", `command-${n}`))]),
  "`guard`: 50,000 new CAs": (share) =>
    preview([stack(), ...times(49_999 * share, (n) => step("create", "ca", `etcd-pki-ca-${n + 2}`))]),
  "`guard`: 50,000 lines, and 1,000 replaced disks": (share) =>
    preview(
      [stack(1000 * share), ...times(1000 * share, (n) => step("replace", "disk", `controller-${n}-data`))],
      changes(times(50_000 * share, (n) => `change ${n}`).join("\n  - ")),
    ),
};

interface Usage {
  readonly cpuMs: number;
  readonly peakMib: number;
}

/** Runs in the child. What loading the modules takes is not counted. */
function measure(name: string, share: number, file: string): Usage {
  const [cpuBefore, peakBefore] = [process.cpuUsage(), process.resourceUsage().maxRSS];
  const io = { read: readInput, out: (): void => undefined, err: console.error };
  if (name in SETTINGS_CASES) SETTINGS_CASES[name]?.(share);
  else if (runGuard({ format: "markdown" }, file, io) === 2) throw new Error("the preview was not judged");
  const { user, system } = process.cpuUsage(cpuBefore);
  return { cpuMs: (user + system) / 1000, peakMib: (process.resourceUsage().maxRSS - peakBefore) / 1024 };
}

function inOwnProcess(name: string, share: number, file: string): Usage {
  writeFileSync(file, JSON.stringify(GUARD_CASES[name]?.(share) ?? {}));
  const args = [`--max-old-space-size=${HEAP_MIB}`, import.meta.filename, name, String(share), file];
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    encoding: "utf8",
    timeout: LIMIT_MS,
  });
  if (status !== 0) throw new Error(`${name} failed, or reached a cap: ${error?.message ?? stderr}`);
  return JSON.parse(stdout) as Usage;
}

function printTable(): void {
  const dir = mkdtempSync(join(tmpdir(), "etcd-bench-"));
  const show = ({ cpuMs, peakMib }: Usage): string =>
    `${(cpuMs / 1000).toFixed(2)} s, ${peakMib.toFixed(0)} MiB`;
  try {
    for (const name of Object.keys({ ...SETTINGS_CASES, ...GUARD_CASES })) {
      const tenth = inOwnProcess(name, 0.1, join(dir, "preview.json"));
      const whole = inOwnProcess(name, 1, join(dir, "preview.json"));
      console.log(
        `| ${name} | ${show(tenth)} | ${show(whole)} | ${(whole.cpuMs / tenth.cpuMs).toFixed(1)} |`,
      );
    }
  } finally {
    rmSync(dir, { recursive: true });
  }
}

const [name, share, file = ""] = process.argv.slice(2);
if (name) console.log(JSON.stringify(measure(name, Number(share), file)));
else printTable();
