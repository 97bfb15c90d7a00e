import type { Settings } from "../../core/settings/index.ts";
import { checkAccess } from "../preflight/access.ts";
import { checkCapacity } from "../preflight/capacity.ts";
import { type CheckResult, notChecked, ok, problem } from "../preflight/checkResult.ts";
import { enableCommand } from "../preflight/googleErrors.ts";
import { onProject } from "../preflight/iam.ts";
import {
  observeAccess,
  observeCapacity,
  observeOrgPolicies,
  observePermissions,
} from "../preflight/lookUps.ts";
import { checkPermissions, type Need } from "../preflight/permissions.ts";
import { checkOrganisation, mayHavePolicies } from "../preflight/policies.ts";
import { apisFor, COMPUTE_API } from "../preflight/project.ts";
import { rolesOf, scopeOfCluster } from "../preflight/roles.ts";
import { bucketUses, clusterUses } from "../preflight/uses.ts";
import { checkIsolation } from "./isolation.ts";
import { findLeftovers } from "./leftovers.ts";
import type { Scenario } from "./scenario.ts";

export interface CheckedScenario {
  readonly results: readonly CheckResult[];
  /** The scenario with its zones. Undefined if it is not safe to start, even with `--force`. */
  readonly scenario?: Scenario;
  readonly projectNumber?: string | undefined;
}

/**
 * The selftest also needs a bucket, and lists what is left at the end. The project cannot be asked about the permissions
 * on the bucket itself, because Owners and Editors get them from each new bucket's own policy.
 */
function bucketNeeds(projectId: string): Need {
  const permissions = ["storage.buckets.create", "storage.buckets.list"];
  return { on: onProject(projectId), role: "roles/storage.admin", permissions, isCertain: true };
}

/** Its bucket has no soft delete, so that nothing is billed after the run. */
const BUCKET_USES = bucketUses(
  0,
  () => "ask for an exception, or run the selftest in a project without this policy",
);

/** Looks for anything that would stop the run. Changes nothing. */
export async function checkScenario(scenario: Scenario): Promise<CheckedScenario> {
  const { project: projectId, settings, raw, resizeTo } = scenario;
  const { facts, login } = await observeAccess(projectId);
  const access = checkAccess(projectId, facts, apisFor(settings));
  const { member, project, disabledApis } = access;
  if (!login || !access.canGoOn) return { results: access.results };

  const hasCompute = !disabledApis?.includes(COMPUTE_API);
  const given = raw.zones === undefined ? undefined : settings.zones;
  const machineTypes = [settings.machineType, resizeTo];
  const capacity = hasCompute
    ? checkCapacity(
        { projectId, settings, zones: given, machineTypes },
        await observeCapacity(projectId, settings.region),
      )
    : undefined;
  const zones = capacity?.zones ?? given;
  const placed = zones && { ...scenario, raw: { ...raw, zones }, settings: { ...settings, zones } };
  const needs = [...rolesOf("deployer", scopeOfCluster(projectId, settings)), bucketNeeds(projectId)];
  const uses = [...clusterUses(projectId, placed?.settings ?? settings), ...BUCKET_USES];
  const [permissions, policies] = await Promise.all([
    observePermissions(login, needs),
    observeOrgPolicies(projectId, mayHavePolicies(project) ? uses : []),
  ]);
  const names = hasCompute ? await checkNames(scenario) : undefined;
  const isolation = await checkIsolation(scenario, member);
  const results = [
    ...access.results,
    ...(disabledApis ? [apisResult(projectId, disabledApis)] : []),
    ...checkPermissions(member, needs, permissions),
    notChecked("Permissions", "on the selftest's bucket, which does not exist yet"),
    ...checkOrganisation(project, uses, policies),
    ...(capacity?.results ?? []),
    ...(names ? [names] : []),
    ...isolation.results,
    ...checkReach(settings),
  ];
  if (!zones && results.every(({ status }) => status !== "problem"))
    results.push(problem("Zones", "they could not be looked up", "set zones in the file for --settings"));
  const isSafe = placed && names && names.status !== "problem" && !isolation.isShared;
  return { results, projectNumber: project?.projectNumber, ...(isSafe ? { scenario: placed } : {}) };
}

/** A real cluster with `sshReach: internal` has a machine or a route in its network. The selftest's network has neither. */
function checkReach({ sshReach, subnetwork }: Settings): CheckResult[] {
  if (sshReach !== "internal" || subnetwork) return [];
  const detail = "internal works only from inside the network, and the selftest creates a new one";
  return [problem("sshReach", detail, "set sshReach to iap in a copy of the file for --settings")];
}

/** The selftest does not enable APIs, because it could not safely disable them again. */
function apisResult(project: string, disabled: readonly string[]): CheckResult {
  return disabled.length === 0
    ? ok("APIs", "enabled")
    : problem("APIs", `not enabled: ${disabled.join(", ")}`, enableCommand(disabled, project));
}

/** The clean-up treats everything with the prefix as its own, and must be able to list it. */
async function checkNames(scenario: Scenario): Promise<CheckResult> {
  try {
    const [taken] = await findLeftovers(scenario);
    return taken
      ? problem("Names", `${taken.name} already exists`, "run the selftest again, which picks another prefix")
      : ok("Names", `nothing in the project has the prefix ${scenario.prefix}`);
  } catch (error) {
    // The prefix is random, so a clash is too unlikely to stop the run for.
    const fix =
      "get roles/compute.viewer, roles/iam.serviceAccountViewer and roles/storage.admin, or the last step cannot confirm the clean-up";
    return notChecked("Names", `the project's resources cannot be listed: ${(error as Error).message}`, fix);
  }
}
