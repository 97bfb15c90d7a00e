import { printable } from "../../core/printable.ts";
import { type Route, type Target, toolCommand } from "../../core/toolCommand.ts";
import { formatRelative, formatSize } from "../format.ts";
import { CATALOGUE } from "../health/catalogue.ts";
import { describeHold, FROM_DEPLOYED_COMMIT } from "../health/finding.ts";
import { paint } from "../terminal.ts";
import type { Notice, StatusReport } from "./report.ts";
import { memberTable, tableFootnote } from "./table.ts";

const WIDTH = 100;

interface Options extends Target, Route {
  readonly wide?: boolean | undefined;
}

/** The verdict, the members, the cluster's own facts, whatever needs attention, and the next command. */
export function renderStatus(report: StatusReport, now: Date, options: Options = {}): string {
  const unchecked = Object.entries(report.unchecked).map(([what, why]) =>
    wrap(printable(`Not checked: ${what}: ${why}`), "", "  "),
  );
  if (report.acceptsWrites) unchecked.push(wrap(clientsCaveat(options), "", "  "));
  const paragraphs = [
    paint(report.acceptsWrites ? "green" : "red", wrap(verdictOf(report))),
    (
      memberTable(report.members, now, options.wide ? undefined : WIDTH) + tableFootnote(report.members)
    ).trimEnd(),
    [...clusterFacts(report, now), ...unchecked].join("\n"),
    ...groupedByFix(report.notices.filter(({ isConsequence }) => !isConsequence)).map((group) =>
      renderNotices(group, report.nextCommand),
    ),
    ...lastParagraph(report),
  ];
  return `${paragraphs.join("\n\n")}\n`;
}

/** Only the controllers are asked, so a deleted firewall rule or an old client certificate does not show. */
function clientsCaveat(target: Target & Route): string {
  return `Not checked: the clients' access, so if the API servers fail, run \`${toolCommand("verify", target)}\` and see docs/operate/control-plane.md#let-the-api-servers-connect`;
}

function verdictOf({ acceptsWrites, hasQuorum, alarms, members, notices }: StatusReport): string {
  const verdict = notices
    .map(({ id, severity }) => severity === "critical" && CATALOGUE[id].verdict)
    .find(Boolean);
  if (verdict) return verdict;
  const outsiders = notListed(members);
  const count = [
    healthCount(members.filter((member) => !outsiders.includes(member))),
    ...outsiders.map(({ name }) => `${name} is not a member.`),
  ].join(" ");
  const caveat = notices.map(({ id }) => CATALOGUE[id].caveat).find(Boolean);
  if (acceptsWrites && caveat) return `The cluster accepts writes, but ${caveat}.`;
  if (acceptsWrites) return `The cluster accepts writes. ${count}`;
  if (hasQuorum === null) return "Unknown whether the cluster accepts writes: too few controllers answered.";
  if (acceptsWrites === null)
    return `Unknown whether the cluster accepts writes: its alarms could not be read. ${count}`;
  const other = alarms?.find((alarm) => alarm !== "NOSPACE");
  const reason = !hasQuorum
    ? "it has no quorum"
    : other
      ? `the ${other} alarm is raised`
      : "its database is full";
  return `The cluster does NOT accept writes: ${reason}.`;
}

/** The controllers that etcd's member list lacks, such as one that a failed run has added. They are not part of any quorum. */
function notListed(members: StatusReport["members"]): StatusReport["members"] {
  const isListKnown = members.some(({ health, id }) => health === "healthy" && id !== null);
  return isListKnown ? members.filter(({ health, id }) => health !== "healthy" && id === null) : [];
}

/** A member that did not answer may be healthy, unless Google says that its VM is down or its disk is gone. */
function healthCount(members: StatusReport["members"]): string {
  const healthy = members.filter(
    ({ health, isInCrashLoop }) => health === "healthy" && !isInCrashLoop,
  ).length;
  const unknown = members.filter(
    ({ health, vmStatus, hasDisk }) =>
      health === "unreachable" && (vmStatus === null || (vmStatus === "RUNNING" && hasDisk)),
  ).length;
  const count = `${healthy} of ${members.length} ${members.length === 1 ? "member is" : "members are"} healthy`;
  return unknown > 0 ? `${count}, and ${unknown} could not be reached.` : `${count}.`;
}

function clusterFacts(report: StatusReport, now: Date): string[] {
  const { members, lockHolder } = report;
  const distinct = (values: readonly (string | null)[]) =>
    [...new Set(values.filter(Boolean))].join(", ") || "?";
  const facts = {
    "etcd version": distinct(members.map(({ version }) => version)),
    Quota: distinct(members.map(({ quotaBytes }) => (quotaBytes ? formatSize(quotaBytes) : null))),
    "Stop lock": lockHolder === null ? "?" : lockHolder ? `held by ${lockHolder}` : "free",
    "Newest backup": backupFact(report, now),
    Certificates: expiryFact(report, now),
  };
  const indent = Math.max(...Object.keys(facts).map((label) => label.length)) + 3;
  return Object.entries(facts).map(([label, text]) =>
    wrap(text, `${label}:`.padEnd(indent), " ".repeat(indent)),
  );
}

function expiryFact({ firstExpiry }: StatusReport, now: Date): string {
  if (!firstExpiry) return "?";
  const { time, of } = firstExpiry;
  return `${new Date(time) > now ? "valid until" : "expired on"} ${time.slice(0, 10)} (${of})`;
}

function backupFact({ backups }: StatusReport, now: Date): string {
  if (!backups) return "none, because backupBucket is not set";
  const age = backups.newest && formatRelative(new Date(backups.newest.time), now);
  if (!backups.isChecked) return age ? `${age}, according to the members that answered` : "?";
  return age ? `${age}, in gs://${backups.bucket}` : `none in gs://${backups.bucket}`;
}

/** Several members often have the same problem, and its fix is then shown once. */
function groupedByFix(notices: readonly Notice[]): Notice[][] {
  return [...Map.groupBy(notices, ({ fix }) => fix).values()];
}

/** The next command and its preparation end the screen, so they are left out here, unless another command follows. */
function renderNotices(group: readonly Notice[], nextCommand: string | null): string {
  const { advice, command, finalCommand, deploys, holdReason } = group[0] as Notice;
  const isShownLast = command === nextCommand && !finalCommand;
  const distinct = new Map(group.map((notice) => [notice.problem, notice]));
  const text = [
    ...[...distinct.values()].map(({ problem, severity }) =>
      paint(severity === "reminder" ? "yellow" : "red", wrap(problem, "* ", "  ")),
    ),
    ...(holdReason ? [wrap(describeHold(holdReason), "  ", "  ")] : []),
    wrap(advice, "  ", "  "),
  ];
  const steps = [
    ...(deploys ? [wrap(FROM_DEPLOYED_COMMIT, "  ", "  ")] : []),
    ...(command ? [wrapCommand(command, "  Run: ")] : []),
    ...(finalCommand ? [wrapCommand(finalCommand, "  Then: ")] : []),
  ];
  return [...text, ...(holdReason || isShownLast ? [] : steps)].join("\n");
}

function lastParagraph({ notices, nextCommand }: StatusReport): string[] {
  if (!nextCommand) return notices.length === 0 ? ["Nothing that was checked needs attention."] : [];
  const next = paint("bold", wrapCommand(nextCommand, "Next: "));
  // People read only the end of a long screen, so the preparation stands right above the command that needs it.
  const deploys = notices.some((notice) => notice.deploys && notice.command === nextCommand);
  return [deploys ? `${FROM_DEPLOYED_COMMIT}\n${next}` : next];
}

/** Breaks text between words. A word that is longer than a line, such as a URL, stays whole. */
function wrap(text: string, firstPrefix = "", prefix = ""): string {
  // A command in backticks counts as one word, so that it can be pasted. And a controller's text must not start a line with
  // `::`, which GitHub's runner takes for a command.
  const words = text.trim().match(/(?:`[^`]+`|[^ ]| (?= *::))+/g) ?? [""];
  return fill(words, firstPrefix, prefix, WIDTH).join("\n");
}

/** Breaks a command after each `&&` and before a flag, with a backslash, so that it can still be pasted into a shell. */
function wrapCommand(command: string, firstPrefix: string): string {
  const indent = " ".repeat(firstPrefix.length);
  const linesOf = (one: string, index: number) =>
    fill(one.split(/ (?=--|sudo )/), index === 0 ? firstPrefix : indent, `${indent}  `, WIDTH - " \\".length);
  return command
    .split(/(?<= &&) /)
    .flatMap(linesOf)
    .join(" \\\n");
}

function fill(
  [first, ...rest]: readonly string[],
  firstPrefix: string,
  prefix: string,
  width: number,
): string[] {
  const lines = [`${firstPrefix}${first}`];
  for (const part of rest) {
    const longer = `${lines.at(-1)} ${part}`;
    if (longer.length <= width) lines[lines.length - 1] = longer;
    else lines.push(`${prefix}${part}`);
  }
  return lines;
}
