import type { Settings } from "../../core/settings/index.ts";
import { checkQuotas, chooseZones, findRegion } from "./capacity.ts";
import { asWarning, attempt, type CheckResult, callFailed, notChecked, ok, problem } from "./checkResult.ts";
import { isDenied, isNotFound } from "./googleErrors.ts";
import { checkPolicies, type Use } from "./policies.ts";
import { checkAccountProject, checkBilling, checkProject, disabledApis, type Project } from "./project.ts";
import { checkDefaultCredentials, checkLogin, checkPulumi, checkSsh, type Login } from "./tools.ts";

/** What the first checks found out. */
export interface ProjectAccess {
  readonly results: readonly CheckResult[];
  /** Undefined if nothing else can be checked, because the user is not logged in or cannot see the project. */
  readonly login?: Login;
  readonly project?: Project;
  /** Undefined if the APIs could not be listed. */
  readonly disabledApis?: readonly string[];
}

/**
 * Checks the tools, both logins, the project and its billing, and finds out which of the APIs are off.
 *
 * @param needsDefaultCredentials false if only the provider calls Google, which can get credentials from the stack.
 */
export async function checkAccess(
  projectId: string,
  apis: readonly string[],
  needsDefaultCredentials = true,
): Promise<ProjectAccess> {
  const [pulumi, ssh, { result, login }] = await Promise.all([checkPulumi(), checkSsh(), checkLogin()]);
  const skipped = notChecked(
    "Google Cloud",
    "billing, permissions, quotas and policies: fix the problems first",
  );
  if (!login) return { results: [pulumi, ssh, result, skipped] };
  const [credentials, seen, disabled] = await Promise.all([
    checkDefaultCredentials(),
    checkProject(projectId).catch((error: Error) => error),
    disabledApis(projectId, apis).catch((error: Error) => error),
  ]);
  const tools = [pulumi, ssh, result, needsDefaultCredentials ? credentials : asWarning(credentials)];
  // Google does not reveal whether a project that you cannot see exists. One refused call may only mean a narrow role.
  if ([seen, disabled].every((one) => one instanceof Error && (isDenied(one) || isNotFound(one)))) {
    const fix = "check the ID with `gcloud projects list`, or ask the project's owner for access";
    const unseen = problem("Project", `${projectId} does not exist, or you have no access to it`, fix);
    return { results: [...tools, unseen, skipped] };
  }
  const project = seen instanceof Error ? callFailed("Project", seen) : seen.result;
  if (project.status === "problem") return { results: [...tools, project, skipped] };

  const more = await Promise.all([
    attempt("Billing", () => checkBilling(projectId)),
    checkAccountProject(projectId, login),
  ]);
  return {
    results: [
      ...tools,
      project,
      ...more.flat(),
      ...(disabled instanceof Error ? [callFailed("APIs", disabled)] : []),
    ],
    login,
    ...(seen instanceof Error ? {} : { project: seen.project }),
    ...(disabled instanceof Error ? {} : { disabledApis: disabled }),
  };
}

/** A cluster that is yet to be created. */
export interface NewCluster {
  readonly projectId: string;
  readonly settings: Settings;
  /** The zones that the user has set. Without them, {@link checkCapacity} chooses some. */
  readonly zones: readonly string[] | undefined;
  /** Every machine type that the VMs will have. */
  readonly machineTypes: readonly string[];
  /** Whether the settings are only assumed. Unsuitable zones are then a warning. */
  readonly isGuess?: boolean;
}

/** Checks the region, its zones and the quotas. This needs the Compute Engine API. */
export async function checkCapacity(
  cluster: NewCluster,
): Promise<{ results: CheckResult[]; zones?: readonly string[] }> {
  const { projectId, settings, machineTypes } = cluster;
  const region = await findRegion(projectId, settings.region).catch((error: Error) =>
    callFailed("Zones and quotas", error),
  );
  if ("status" in region) return { results: [region] };
  const { result, zones } = chooseZones(region, machineTypes, cluster.zones);
  const quotas = await attempt("Quotas", () => checkQuotas(projectId, region, settings, machineTypes));
  return {
    results: [cluster.isGuess ? asWarning(result) : result, ...quotas],
    ...(zones ? { zones } : {}),
  };
}

/** Checks the organisation policies, unless the project is known to have none. */
export async function checkOrganisation(
  id: string,
  { project }: ProjectAccess,
  uses: readonly Use[],
): Promise<CheckResult[]> {
  if (project && !project.parent) return [ok("Organisation policies", "the project is in no organisation")];
  return checkPolicies(id, uses);
}
