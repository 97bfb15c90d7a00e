import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ALERTS, promqlName, queriesOf, selectorOf } from "../../core/alerts/queries.ts";
import { clusterLabels, MEMBERS_METRIC, REPORTER_ROLE } from "../../core/alerts/reports.ts";
import { ownAccountId } from "../../core/plan/vmShape.ts";
import { Monitoring } from "../alerts/monitoringApi.ts";
import { hasBinding } from "../iamPolicy.ts";
import { isDenied } from "../preflight/googleErrors.ts";
import { onProject } from "../preflight/iam.ts";
import { readPolicy } from "../preflight/lookUps.ts";
import { checkLogin } from "../preflight/tools.ts";
import { retry } from "../wait.ts";
import type { CommandError } from "./runChild.ts";
import type { Footprint, Scenario } from "./scenario.ts";
import type { Workspace } from "./workspace.ts";

/** Tells the clean-up, also after a kill, that the role may have been granted. */
const GRANT_RECORD = "may-have-granted-role";
/** The role can take 7 minutes to propagate, and a new metric 10 to appear. */
const FIRST_REPORTS = { limitS: 1020, pauseS: 20, what: "the controllers' reports to arrive" };

/**
 * Has Google evaluate the alerts' queries on the controllers' reports. It creates no policy, so nobody gets an email.
 *
 * @param turnOn deploys the setting `alerts`.
 */
export async function checkAlerts(
  scenario: Scenario,
  workspace: Pick<Workspace, "gcloud" | "dir">,
  signal: AbortSignal,
  turnOn: () => Promise<void>,
): Promise<string> {
  const { project, settings } = scenario;
  if (settings.serviceAccountEmail)
    return "skipped, because it would change the roles of an existing account";
  const { login, result } = await checkLogin();
  if (!login) throw new Error(result.detail);
  const monitoring = new Monitoring(project, login);
  const refusal = await monitoring.reportingClusters(1).catch((error: Error) => error);
  if (refusal instanceof Error)
    return `skipped, because Cloud Monitoring could not be read: ${refusal.message}`;
  const record = join(workspace.dir, GRANT_RECORD);
  writeFileSync(record, "");
  try {
    await workspace.gcloud([...bindingArgs("add", scenario), "--condition=None"], { signal });
  } catch (error) {
    if (!isDenied((error as CommandError).output)) throw error;
    rmSync(record);
    return `skipped, because your login may not grant ${REPORTER_ROLE}`;
  }
  await turnOn();

  const labels = clusterLabels(settings);
  const allReport = `count(${promqlName(MEMBERS_METRIC)}{${selectorOf(project, labels)}}) == ${settings.controllerCount}`;
  await retry({ ...FIRST_REPORTS, signal }, async () => {
    if ((await monitoring.evaluate(allReport)).length === 0)
      throw new Error("Cloud Monitoring does not have reports from every controller");
    for (const alert of ALERTS) {
      const results = await monitoring.evaluate(queriesOf(project, labels)[alert]);
      if (results.length > 0)
        throw new Error(
          `the \`${alert}\` alert would fire for a healthy cluster: ${JSON.stringify(results)}`,
        );
    }
  });
  const silent = queriesOf(project, { ...labels, namespace: `${labels.namespace}-silent` });
  if ((await monitoring.evaluate(silent.down)).length === 0)
    throw new Error("the `down` alert would not fire for a cluster that has never reported");
  return "they are quiet for this cluster, and fire for a silent one";
}

/** Must run while the account exists, or its binding would stay in the project's policy. */
export async function revokeReporterRole(
  workspace: Pick<Workspace, "gcloud" | "footprint" | "dir">,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { footprint } = workspace;
  const record = join(workspace.dir, GRANT_RECORD);
  const policy = existsSync(record) ? await readPolicy(onProject(footprint.project)) : {};
  const isGranted = hasBinding(
    policy,
    { role: REPORTER_ROLE, member: reporterOf(footprint) },
    { countConditional: true },
  );
  if (isGranted) await workspace.gcloud([...bindingArgs("remove", footprint), "--all"], { signal });
  rmSync(record, { force: true });
  return isGranted ? undefined : "there is none to revoke";
}

function reporterOf({ prefix, project }: Footprint): string {
  return `serviceAccount:${ownAccountId(prefix)}@${project}.iam.gserviceaccount.com`;
}

/** The format keeps gcloud from printing the project's whole policy, which would end up in the report. */
function bindingArgs(verb: "add" | "remove", footprint: Footprint): string[] {
  const binding = [`--member=${reporterOf(footprint)}`, `--role=${REPORTER_ROLE}`];
  return ["projects", `${verb}-iam-policy-binding`, footprint.project, ...binding, "--format=none"];
}
