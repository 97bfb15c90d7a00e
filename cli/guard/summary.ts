import { DELETES_ALL_DATA } from "../../core/plan/losses.ts";
import { CHANGES_TITLE } from "../../core/plan/messages.ts";
import { lossesOf } from "./cautions.ts";
import type { GuardReport } from "./judge.ts";
import { overrideOf } from "./overrides.ts";
import { explainProtection } from "./protection.ts";

/** One line of the summary. Markdown and the terminal format each kind differently. */
export interface Line {
  readonly kind: "verdict" | "text" | "item" | "code";
  readonly text: string;
}

/** The wording that differs between a comment and a terminal. */
export interface Wording {
  readonly toAllow: string;
  readonly allow: (override: string) => string;
  readonly whereErrorsAre: string;
}

const text = (...texts: string[]): Line[] => texts.map((one) => ({ kind: "text", text: one }));
const items = (texts: readonly string[]): Line[] => texts.map((one) => ({ kind: "item", text: one }));

/** Orders the report for a reader: the verdict, the program's messages, the guard's violations, then warnings. */
export function summaryOf(report: GuardReport, wording: Wording): Line[] {
  const { program, refused, allowed, withoutEffect, overrideProblems, previewErrors, outsideCluster } =
    report;
  const overrides = refused.map((violation) => ({
    kind: "code" as const,
    text: wording.allow(overrideOf(violation)),
  }));
  const unused = withoutEffect.map((one) => `\`${one}\``).join(", ");
  return [
    { kind: "verdict", text: verdictOf(report) },
    ...asPrinted([...program.refusals, ...program.settingsProblems]),
    ...text(...explainProtection(report.protectedResources, report.taintedResources)),
    ...items(outsideCluster.map(({ detail }) => detail)),
    ...(program.changes.length > 0 ? [...text(CHANGES_TITLE), ...asPrinted(program.changes)] : []),
    ...items(refused.map(({ rule, reason, safeWay }) => `\`${rule}\`: ${reason}. Fix: ${safeWay}.`)),
    ...(overrides.length > 0 ? [...text(wording.toAllow), ...overrides] : []),
    ...items(allowed.map((violation) => `Allowed by \`${overrideOf(violation)}\`: ${violation.reason}.`)),
    ...items(overrideProblems),
    ...(unused
      ? text(`These overrides have no effect, because no guard rule applies to them: ${unused}.`)
      : []),
    ...warningsOf(report),
    ...(previewErrors > 0 ? text(wording.whereErrorsAre) : []),
  ];
}

function warningsOf({ program: { warnings, providerWarnings } }: GuardReport): Line[] {
  const hidden = `${providerWarnings} more from providers, hidden because they may contain secrets; \`pulumi preview\` shows them`;
  const all = [...warnings, ...(providerWarnings > 0 ? [hidden] : [])];
  return all.length > 0 ? [...text("Warnings:"), ...items(all)] : [];
}

/** A run with a caution passes the guard, because it may be what the settings ask for, but is never shown as safe. */
export function toneOf({ verdict, cautions }: GuardReport): GuardReport["verdict"] | "caution" {
  return verdict === "safe" && cautions.some((caution) => caution !== "override") ? "caution" : verdict;
}

/** One sentence for each reason why a reviewer has to read on. */
function cautionSentences(report: GuardReport): string[] {
  const { cautions } = report;
  const losses = lossesOf(report);
  const others = new Intl.ListFormat("en").format([
    ...losses.filter((loss) => loss !== DELETES_ALL_DATA),
    ...(cautions.includes("loss-outside-cluster")
      ? ["deletes or replaces resources outside the cluster"]
      : []),
    ...(cautions.includes("etcd-port-opened")
      ? ["opens etcd's ports with a firewall rule outside the cluster"]
      : []),
    ...(cautions.includes("network-access-closed")
      ? ["takes network access away with a firewall rule outside the cluster"]
      : []),
  ]);
  return [
    losses.includes(DELETES_ALL_DATA) ? `This run ${DELETES_ALL_DATA}.` : "",
    cautions.includes("restore") ? "This run discards data: it restores a backup." : "",
    others ? `Take a second look: this run ${others}.` : "",
    cautions.includes("member-may-stay-down")
      ? "A member may stay down unless this is applied with `pulumi up --refresh`: see the warnings."
      : "",
    cautions.includes("override") ? "Allowed by an override." : "",
  ].filter(Boolean);
}

function verdictOf(report: GuardReport): string {
  const { verdict, program, refused, resources } = report;
  if (program.refusals.length > 0) return "Unsafe: the program refuses this run. Nothing was changed.";
  if (refused.length > 0) {
    const reasons = refused.length === 1 ? "1 reason" : `${refused.length} reasons`;
    return `Unsafe: the guard refuses this run for ${reasons}. Nothing was changed.`;
  }
  if (report.protectedResources.length > 0)
    return `${verdict === "unsafe" ? "Unsafe" : "Incomplete"}: deletion protection would make this run fail. Nothing was changed.`;
  if (verdict === "unsafe") return "Unsafe: an override is invalid.";
  if (program.settingsProblems.length > 0)
    return "Incomplete: the settings are invalid. Nothing was changed.";
  if (verdict === "incomplete")
    return "Incomplete: the preview itself failed, so some changes may be missing.";
  const sentences = cautionSentences(report);
  if (sentences.length > 0) return sentences.join(" ");
  return resources.length > 0 ? "Safe." : "Safe: nothing changes.";
}

/** Classifies the program's lines: list items start with a dash, and commands are indented. */
function asPrinted(lines: readonly string[]): Line[] {
  return lines.map((line) => {
    const [, dash, rest = ""] = /^ +(- )?(.*)$/.exec(line) ?? [];
    if (!line.startsWith(" ")) return { kind: "text", text: line };
    return { kind: dash ? "item" : "code", text: rest };
  });
}

const SIGNS = { same: " ", create: "+", update: "~", replace: "±", delete: "-" } as const;

/** Lists the changed resources by name and operation, without any values. */
export function resourcesOf({ resources }: GuardReport): { title: string; names: string[] } {
  const title = resources.length === 1 ? "1 resource changes" : `${resources.length} resources change`;
  return { title, names: resources.map(({ op, name }) => `${SIGNS[op]} ${name}`) };
}

/** Groups consecutive lines of the same kind. */
export function blocksOf(lines: readonly Line[]): { kind: Line["kind"]; texts: string[] }[] {
  const blocks: { kind: Line["kind"]; texts: string[] }[] = [];
  for (const { kind, text: one } of lines) {
    const last = blocks.at(-1);
    if (last?.kind === kind) last.texts.push(one);
    else blocks.push({ kind, texts: [one] });
  }
  return blocks;
}
