import * as pulumi from "@pulumi/pulumi";
import { CHANGES_TITLE, listed, REFUSED_TITLE, STOPPED_TITLE } from "../../core/plan/messages.ts";
import { type Plan, planOf } from "../../core/plan/plan.ts";
import { olderCheckoutWarning } from "../../core/programRelease.ts";
import type { Settings } from "../../core/settings/index.ts";
import { endRun } from "../engine/endRun.ts";
import { mockRun, reachesControllers } from "../engine/mockRun.ts";
import { requirePulumiCli } from "../engine/pulumiVersions.ts";
import { requireGcloud } from "../resources/iapTunnel.ts";
import { requireOsLoginAccount } from "../resources/osLogin.ts";
import { observe } from "./observe.ts";

/** What the settings' values do not show about the component's arguments and options. */
interface Declaration {
  /** The settings that are unknown outputs. */
  readonly unknown?: readonly string[];
  /** The settings that are outputs which the plan does not wait for. */
  readonly late?: readonly string[];
  /** Whether all resources in the component's `dependsOn` exist. */
  readonly dependenciesExist?: boolean;
  /** Whether `sshReach` was left out. */
  readonly isReachUnset?: boolean;
}

/** Observes the cluster and plans the run. If the plan is refused, this stops the run, even in a preview. */
export async function acceptedPlan(
  settings: Settings,
  { unknown = [], late = [], dependenciesExist = true, isReachUnset = false }: Declaration,
  component: pulumi.Resource,
  name: string,
): Promise<Plan> {
  await requirePulumiCli();
  mockRun()?.addCluster(settings);
  const seen = await observe(settings, component, name, dependenciesExist).catch((error: Error) =>
    endRun(
      `${STOPPED_TITLE}\nCould not read the cluster's state from Google Cloud; nothing was touched: ${error.message}`,
    ),
  );
  // This comes before any refusal, which the older release may be the cause of.
  warnOfOlderCheckout(seen.last?.outputs?.programRelease);
  const plan = planOf({ ...seen, unknown, late, isReachUnset }, settings);
  if (plan.refusals.length > 0) await endRun([REFUSED_TITLE, ...plan.refusals].join("\n"));
  if (settings.osLoginServiceAccount) await requireOsLoginAccount(settings.osLoginServiceAccount, component);
  const createsVm = Object.values(seen.controllers).some(({ vm }) => !vm);
  if (settings.sshReach === "iap" && createsVm && reachesControllers()) await requireGcloud();
  for (const warning of plan.warnings) void pulumi.log.warn(warning);
  if (plan.changes.length > 0) void pulumi.log.info(listed(CHANGES_TITLE, plan.changes));
  return plan;
}

/** The stacks that have been warned, so that a program with several clusters warns once. */
const warned = new WeakSet<pulumi.Resource>();

function warnOfOlderCheckout(recordedRelease: unknown): void {
  const warning = olderCheckoutWarning(recordedRelease);
  const stack = pulumi.runtime.getStackResource();
  if (!warning || (stack && warned.has(stack))) return;
  if (stack) warned.add(stack);
  void pulumi.log.warn(warning);
}
