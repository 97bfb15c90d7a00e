import { stripVTControlCharacters } from "node:util";
import { MIN_FSYNC_SAMPLES } from "../../core/limits.ts";
import { formatRelative, formatSize, formatTable } from "../format.ts";
import { percentOf } from "../health/database.ts";
import { paint } from "../terminal.ts";
import type { MemberReport } from "./report.ts";

type Column = readonly [heading: string, cell: (member: MemberReport, now: Date) => string | number | null];

const NAME: Column = ["MEMBER", ({ name }) => name];

const STATE: readonly Column[] = [
  ["ID", ({ id }) => id],
  ["HEALTH", healthCell],
  ["ROLE", ({ role }) => role],
];

const DATA: readonly Column[] = [
  ["REVISION", ({ revision }) => revision],
  ["DB (% OF QUOTA)", databaseCell],
  ["FSYNC P99", fsyncCell],
];

const WIDE: readonly Column[] = [
  ["ZONE", ({ zone }) => zone],
  ["VERSION", ({ version }) => version],
  ["IN USE", ({ inUseBytes }) => (inUseBytes === null ? null : formatSize(inUseBytes))],
  ["LAST BACKUP", backupCell],
  ["CERT EXPIRES", ({ certificateExpiry }) => certificateExpiry?.slice(0, 10) ?? null],
];

/** A row for each member. If long names make it wider than `width`, it becomes two tables. Without a width, it has every column. */
export function memberTable(members: readonly MemberReport[], now: Date, width?: number): string {
  const tableOf = (...columns: Column[]) =>
    formatTable([
      columns.map(([heading]) => heading),
      ...members.map((member) => columns.map(([, cell]) => String(cell(member, now) ?? "?"))),
    ]);
  if (width === undefined) return tableOf(NAME, ...STATE, ...DATA, ...WIDE);
  const table = tableOf(NAME, ...STATE, ...DATA);
  const lines = stripVTControlCharacters(table).split("\n");
  return lines.every((line) => line.length <= width)
    ? table
    : `${tableOf(NAME, ...STATE)}\n${tableOf(NAME, ...DATA)}`;
}

function healthCell({ health, vmStatus, hasDisk, data, role, isInCrashLoop }: MemberReport): string {
  if (health === "healthy" && !isInCrashLoop) return paint("green", health);
  if (hasDisk === false) return paint("red", "disk gone");
  if (vmStatus === "MISSING") return paint("red", "VM gone");
  if (vmStatus && vmStatus !== "RUNNING") return paint("red", "VM down");
  if (data === "unreadable") return paint("red", "bad data");
  if (data === "absent" && health !== "healthy") return paint("red", "no data");
  return paint("red", isInCrashLoop ? "crash loop" : role === "learner" ? "joining" : health);
}

function databaseCell({ sizeBytes, quotaBytes }: MemberReport): string | null {
  if (sizeBytes === null) return null;
  const percent = percentOf(sizeBytes, quotaBytes);
  return percent === null ? formatSize(sizeBytes) : `${formatSize(sizeBytes)} (${percent}%)`;
}

function fsyncCell(member: MemberReport): string | null {
  const { walFsyncP99Ms } = member;
  return walFsyncP99Ms === null ? null : `${hasFewSamples(member) ? "~" : ""}${walFsyncP99Ms} ms`;
}

function hasFewSamples({ walFsyncSamples }: MemberReport): boolean {
  return walFsyncSamples !== null && walFsyncSamples < MIN_FSYNC_SAMPLES;
}

/** Explains why a high fsync time has no notice. Empty if the table needs no explanation. */
export function tableFootnote(members: readonly MemberReport[]): string {
  if (!members.some(hasFewSamples)) return "";
  return `~ Fewer than ${MIN_FSYNC_SAMPLES} writes since etcd started, which is too few to judge the disk.`;
}

function backupCell({ backups, lastBackup }: MemberReport, now: Date): string | null {
  if (backups === "failed" || backups === "timer off") return paint("red", backups);
  return lastBackup ? formatRelative(new Date(lastBackup.time), now) : backups;
}
