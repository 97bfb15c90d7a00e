import { stripVTControlCharacters } from "node:util";
import type { StatusReport } from "../status/report.ts";

const OUTPUT_LINES = 40;

export interface StepResult {
  readonly title: string;
  readonly status: "passed" | "failed" | "interrupted" | "not run";
  readonly seconds?: number;
  readonly writes?: { readonly count: number; readonly longestPauseMs: number };
  readonly remark?: string;
  readonly error?: string;
  /** The end of the failed command's output. */
  readonly output?: string;
}

/** A member's WAL fsync times since its etcd started. Null means that `status` could not read them. */
export interface DiskLatency {
  readonly member: string;
  readonly walFsyncP99Ms: number | null;
  readonly walFsyncSamples: number | null;
  /** What `status` says if the disk is too slow for etcd. It does not fail the selftest. */
  readonly notice?: string;
}

export interface SelftestReport {
  readonly result: "passed" | "failed" | "interrupted";
  readonly startedAt: string;
  /** Versions and settings, by name. */
  readonly setup: Readonly<Record<string, string>>;
  /** The checks before the run that were not made, or whose problems `--force` overrode. */
  readonly unchecked: readonly string[];
  readonly steps: readonly StepResult[];
  /** Empty if the run did not get as far as `status`. */
  readonly disks: readonly DiskLatency[];
}

export function diskLatencies({
  members,
  notices,
}: Pick<StatusReport, "members" | "notices">): DiskLatency[] {
  return members.map(({ name, walFsyncP99Ms, walFsyncSamples }) => {
    const slow = notices.find(({ id, member }) => id === "slow-disk" && member === name);
    const notice = slow ? { notice: `${slow.problem} ${slow.fix}` } : {};
    return { member: name, walFsyncP99Ms, walFsyncSamples, ...notice };
  });
}

export function resultOf(steps: readonly StepResult[]): SelftestReport["result"] {
  if (steps.some(({ status }) => status === "failed")) return "failed";
  return steps.every(({ status }) => status === "passed") ? "passed" : "interrupted";
}

/**
 * Prepares a report for a public issue. Errors from Google and Pulumi can quote anything, so this removes whatever looks
 * like an account, a key or a token, as well as the given names.
 *
 * @param names what to write in place of each private text, such as the project's ID.
 */
export function redacted(report: SelftestReport, names: ReadonlyMap<string, string>): SelftestReport {
  const longestFirst = [...names].filter(([text]) => text.length > 3).sort(([a], [b]) => b.length - a.length);
  const hide = (text: string) =>
    longestFirst
      .reduce(
        (rest, [name, placeholder]) => rest.replaceAll(name, placeholder),
        stripVTControlCharacters(text),
      )
      .replace(/(-----BEGIN [A-Z ]*KEY-----|^(?!.*-----BEGIN)).*?-----END [A-Z ]*KEY-----/gs, "KEY")
      .replace(/\bya29\.[\w.-]+/g, "TOKEN")
      .replace(/(?<=:\/\/)[^/\s]+@/g, "")
      .replace(/[\w.+-]+(@|%40)[\w-]+(\.[\w-]+)+/g, "ACCOUNT")
      .replace(/(?<=\b(projects?|folders|organizations)[/ =]'?)\d{6,}/g, "NUMBER")
      .replace(/(?<![\w.])(?!10\.|127\.)\d{1,3}(\.\d{1,3}){3}(?!\w|\.\d)/g, "ADDRESS");
  const steps = report.steps.map(({ error, output, ...step }) => ({
    ...step,
    ...(error ? { error: hide(error) } : {}),
    ...(output ? { output: hide(output).trimEnd().split("\n").slice(-OUTPUT_LINES).join("\n") } : {}),
  }));
  return { ...report, steps };
}

export function renderReport({ result, startedAt, setup, unchecked, steps, disks }: SelftestReport): string {
  const total = steps.reduce((sum, { seconds = 0 }) => sum + seconds, 0);
  const rows = steps.map(({ title, status, remark, seconds, writes }, index) => [
    String(index + 1),
    title,
    `${status === "failed" ? "**failed**" : status}${remark ? `: ${remark}` : ""}`,
    seconds === undefined ? "" : duration(seconds),
    writes ? String(writes.count) : "",
    writes ? `${(writes.longestPauseMs / 1000).toFixed(1)} s` : "",
  ]);
  const failures = steps.flatMap(({ title, error, output }) =>
    error ? [`### Failed: ${title}`, codeBlock([error, output].filter(Boolean).join("\n\n"))] : [],
  );
  const parts = [
    `## etcd-on-gce selftest: ${result}`,
    `Started at ${startedAt}, and took ${duration(total)}.`,
    table(["setup", "value"], Object.entries(setup)),
    table(["#", "step", "result", "time", "writes", "longest pause"], rows),
    "The writer puts about one key a second through each member. The longest pause is the longest time in which no member acknowledged one.",
    ...renderDisks(disks),
    ...(unchecked.length > 0 ? [`Not confirmed before the run: ${unchecked.join(", ")}.`] : []),
    ...failures,
  ];
  return `${parts.join("\n\n")}\n`;
}

function renderDisks(disks: readonly DiskLatency[]): string[] {
  if (disks.length === 0) return [];
  const rows = disks.map(({ member, walFsyncP99Ms, walFsyncSamples }) => [
    member,
    walFsyncP99Ms === null ? "unknown" : `${walFsyncP99Ms} ms`,
    String(walFsyncSamples ?? "unknown"),
  ]);
  return [
    table(["member", "WAL fsync p99", "samples"], rows),
    "etcd measures these times itself, from each member's last start to the last `status`.",
    ...disks.flatMap(({ notice }) => notice ?? []),
  ];
}

export function duration(seconds: number): string {
  return seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line)].join("\n");
}

/** The fence is longer than any run of backticks in the text, so that the text cannot end the block. */
function codeBlock(text: string): string {
  const fence = "`".repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length)) + 1);
  return `${fence}text\n${text}\n${fence}`;
}
