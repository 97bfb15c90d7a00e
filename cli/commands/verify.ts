import { at } from "../../core/json.ts";
import { EXPIRY_DRIFT_DAYS } from "../../core/limits.ts";
import { readStackExport, type StateResource } from "../../core/stackExport.ts";
import type { Target } from "../../core/toolCommand.ts";
import { parseUrn } from "../../core/urn.ts";
import type { Watched } from "../alerts/policies.ts";
import { clusterIn } from "../clusterState.ts";
import { configFileOption, defineCommand, formatOption, withRouteOptions } from "../command.ts";
import { type Google, gatherEvidence, googleFor } from "../health/gatherEvidence.ts";
import { withHashes } from "../health/gatherHashes.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import { announceStack, exportStack } from "../stack/index.ts";
import { printReport } from "../terminal.ts";
import { checkAlertPolicies } from "../verify/alertPolicies.ts";
import { type CloudResult, checkCloud } from "../verify/cloud.ts";
import { declaredCluster } from "../verify/declared.ts";
import { checkOtherRules } from "../verify/otherRules.ts";
import { type ReadHistory, stackHistory, withRefreshes } from "../verify/refreshes.ts";
import { renderText } from "../verify/render.ts";
import { compare } from "../verify/report.ts";
import { runChecks } from "../verify/runChecks.ts";
import { checkStackKey } from "../verify/stackKey.ts";

export const verify = defineCommand({
  name: "verify",
  summary: "compare the running cluster with the last `pulumi up`",
  description: `Compares the running cluster with what the last \`pulumi up\` declared. Changes nothing. Anything that it lists as \`Not checked\` does not affect the exit code.

Exit code: 0 no drift, 1 for drift or if a controller or check gave no answer, 2 if nothing could be compared.`,
  flags: (line) =>
    withRouteOptions(line)
      .addOption(formatOption())
      .addOption(configFileOption())
      .option(
        "--expiry-days <n>",
        `report certificates that expire within this many days as drift (default: ${EXPIRY_DRIFT_DAYS}, but not before \`pulumi up\` would renew them)`,
        days,
      ),
  run(options) {
    const exported = exportStack(options);
    announceStack(exported, options);
    const state = readStackExport(exported, options.cluster);
    return runVerify(
      options,
      state,
      controllersIn(state, options),
      googleFor(state),
      stackHistory(options),
      checkStackKey(exported, options),
    );
  },
});

interface VerifyOptions extends Target {
  readonly format: "text" | "json";
  readonly expiryDays?: number;
}

/** Prints the report and returns the exit code. @throws Error when nothing can be compared. */
export async function runVerify(
  options: VerifyOptions,
  state: readonly StateResource[],
  controllers: readonly StackController[],
  google: Google,
  history: ReadHistory,
  stackKey: CloudResult = { differences: [], unchecked: {} },
): Promise<0 | 1> {
  const cluster = declaredCluster(state);
  const [evidence, answers, ...inCloud] = await Promise.all([
    gatherEvidence(options, state, controllers, google).then(withHashes),
    Promise.all(cluster.members.map((member) => runChecks(member, controllers))),
    checkCloud(state, google.read, options).then((compared) =>
      withRefreshes(compared, history, state, options),
    ),
    checkOtherRules(state, google.read),
    checkAlertPolicies(watchedIn(state, options)),
  ]);
  const parts: Partial<CloudResult>[] = [stackKey, ...inCloud];
  const cloud = {
    differences: parts.flatMap((part) => part.differences ?? []),
    unchecked: Object.assign({}, ...parts.map((part) => part.unchecked)),
    notes: parts.flatMap((part) => part.notes ?? []),
  };
  const report = compare(cluster, { evidence, answers, cloud }, options.expiryDays);
  printReport(options.format, report, renderText);
  return report.hasDrift ? 1 : 0;
}

/** Undefined if the cluster has no alerts. */
function watchedIn(state: readonly StateResource[], { stack, cluster }: Target): Watched | undefined {
  const { reportsAs: labels, controllers } = clusterIn(state);
  const vm = controllers.find((controller) => controller.vm)?.vm;
  if (!labels || !vm) return undefined;
  return {
    project: String(at(vm.outputs, "project")),
    labels,
    stack: stack ?? parseUrn(vm.urn).stack,
    cluster,
  };
}

function days(text: string): number {
  if (Number.isInteger(Number(text)) && Number(text) >= 0) return Number(text);
  throw new Error(`--expiry-days: got ${text}; give a whole number of days`);
}
