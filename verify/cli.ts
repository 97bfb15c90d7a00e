import { Option } from "@commander-js/extra-typings";
import { readStackExport, type StateResource } from "../core/stackExport";
import { commandLine } from "../scripts/commandLine";
import { type DeclaredMember, declaredCluster } from "./declared";
import { type Answer, compare, renderText } from "./report";

/** What the command needs from outside; tests give their own. */
export interface VerifyIo {
  /** What `pulumi stack export --show-secrets` prints, of a stack or of the selected one. */
  readonly exportStack: (stack: string | undefined) => string;
  readonly observe: (member: DeclaredMember, state: readonly StateResource[]) => Promise<Answer>;
  readonly out: (text: string) => void;
}

const ABOUT = `Compares the live cluster with what the last \`pulumi up\` declared. Changes nothing.
Exit code: 0 as declared, 1 drift, 2 nothing could be compared.`;

/** Runs the verification on command-line arguments and returns its exit code. @throws Error when nothing can be compared. */
export async function runVerify(args: readonly string[], io: VerifyIo): Promise<0 | 1> {
  const { stack, format, expiryDays } = commandLine("verify", ABOUT)
    .addOption(new Option("--format <format>").choices(["text", "json"]).default("text"))
    .option("--expiry-days <n>", "certificates that expire within so many days count as drift", days, 0)
    .parse(args, { from: "user" })
    .opts();
  const state = readStackExport(io.exportStack(stack));
  const cluster = declaredCluster(state);
  const answers = await Promise.all(cluster.members.map((member) => io.observe(member, state)));
  const report = compare(cluster, answers, new Date(), expiryDays);
  io.out(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : renderText(report, cluster));
  return report.hasDrift ? 1 : 0;
}

function days(text: string): number {
  if (Number.isInteger(Number(text)) && Number(text) >= 0) return Number(text);
  throw new Error(`--expiry-days: got ${text}; give a whole number of days`);
}
