import { clusterLabels, REPORTER_ROLE } from "../../core/alerts/reports.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { MONITORING_API, Monitoring } from "../alerts/monitoringApi.ts";
import { monthlyPrice, type Watched } from "../alerts/policies.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "../preflight/checkResult.ts";
import { disabledApiIn } from "../preflight/googleErrors.ts";
import { onProject } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import { enableApis, lookUpFailed, type Part, withAlternative } from "./action.ts";
import { createMetrics, deletePolicies, EDITOR_ROLE, type Found, policyChanges } from "./alertPolicies.ts";
import { type Deployed, deployedClusters } from "./deployedClusters.ts";
import { accountOf } from "./github/jobs.ts";
import type { Goal } from "./goal.ts";
import { grantAction, inspectGrant, inspectOptionalGrant, type WantedGrant } from "./grant.ts";
import { hasLine } from "./localProject.ts";
import { accountExists } from "./serviceAccounts.ts";
import { stackName } from "./stackActions.ts";
import { knownAccountOf, type VmAccount } from "./vmAccount.ts";

// Alerts by email: the API, the grants, the channel and the policies. A policy fires while its cluster is silent, so a
// running cluster's policies are created only once its reports have arrived.

const CHECK = "Alerts";
const VIEWER_ROLE = "roles/monitoring.viewer";
/** With the second role, they can silence the alerts during a planned outage. */
const ON_CALL_ROLES = [VIEWER_ROLE, "roles/monitoring.snoozeEditor"];
/** As long as the window of the alert for a member that is down. */
const RECENT_MINUTES = 15;
const COST =
  "A cluster's reports are about 10 MiB a month, which is free within a billing account's 150 MiB, and otherwise costs under $3.\n" +
  `Its policies will cost about $${monthlyPrice()} a month, from September 2027 at the earliest.`;

/** What `init` already knows about the stack. */
interface Known {
  readonly login: Login;
  readonly hasResources: boolean;
  /** False if the stack has resources, or may have some that this login cannot see yet. */
  readonly isNewStack: boolean;
  readonly vmAccount: VmAccount;
}

/** Whether the stack is to have alerts, going by its file and the flags. Any `alerts` line is the user's decision. */
export function wantsAlerts({ local, settings, onCall }: Goal, isNewStack: boolean): boolean {
  if (hasLine(local, "alerts")) return settings.alerts;
  return !!onCall || (isNewStack && local.readsStackFile && settings.deletionProtection);
}

export async function inspectAlerts(goal: Goal, known: Known): Promise<Part> {
  const { local, project, settings } = goal;
  const monitoring = new Monitoring(project, known.login);
  if ("alerts" in local.settings && !settings.alerts) {
    const note = `Nobody gets alerts while Pulumi.${local.stack}.yaml has \`alerts: false\`. To turn them on, remove that line, and run init again.`;
    return { ...(await inspectLeftovers(goal, monitoring)), notes: goal.onCall ? [note] : [] };
  }
  const isWanted = wantsAlerts(goal, known.isNewStack);
  // Only the state can tell whether a program of the user's own has turned alerts on.
  const isHidden = !local.readsStackFile || local.encryptedSettings.includes("alerts");
  if (!isWanted && !(isHidden && known.hasResources)) return {};
  const deployed = known.hasResources ? await deployedClusters(goal) : [];
  if (deployed instanceof Error)
    return { results: [notChecked(CHECK, `the stack's state could not be read: ${deployed.message}`)] };
  if (!isWanted && !deployed.some(({ watched }) => watched)) return {};
  const alternative = local.readsStackFile
    ? `To go without alerts, write \`${local.name}:alerts: false\` in Pulumi.${local.stack}.yaml.`
    : "To go without alerts, leave out `alerts` and --on-call.";
  return withAlternative(await inspectSetup(goal, known, monitoring, deployed), alternative);
}

async function inspectSetup(
  goal: Goal,
  known: Known,
  monitoring: Monitoring,
  deployed: readonly Deployed[],
): Promise<Part> {
  const { local, project, settings, onCall } = goal;
  const { login, isNewStack } = known;
  const found = await lookUp(monitoring);
  if (found instanceof Error) {
    const grants = await inspectGrants(goal, known, deployed, false);
    const results = [...grants.results, lookUpResult(goal, isNewStack, found)];
    return { ...grants, results, cannotBeForced: isNewStack && !settings.alerts };
  }

  const planned = isNewStack ? plannedCluster(goal, known.vmAccount) : undefined;
  const turnedOn = deployed.flatMap(({ watched }) => watched ?? []);
  const reporting = turnedOn.filter(({ labels }) =>
    found.reporting.some(
      ({ location, namespace }) => location === labels.location && namespace === labels.namespace,
    ),
  );
  const address = /^(?:group|user):(.*)/.exec(onCall ?? login.member ?? "")?.[1];
  const policies = policyChanges(
    monitoring,
    planned ? [planned] : reporting,
    { ...found, reporting: [...found.reporting, ...turnedOn.map(({ labels }) => labels)] },
    {
      address,
      isOnCall: !!onCall,
    },
  );
  const isLate = !planned && turnedOn.length === 0;
  if (!address && (policies.needsAddress || (isLate && isNewStack))) {
    const detail = "you are not logged in as a person, so there is no mailbox for the alerts";
    return {
      results: [problem(CHECK, detail, "give --on-call group:EMAIL or user:EMAIL")],
      cannotBeForced: true,
    };
  }
  const isFirst = !!planned && policies.actions.length > 0;
  const grants = await inspectGrants(goal, known, deployed, isFirst);
  const isSilent = reporting.length < turnedOn.length;
  const again = toolCommand(`init --project ${project}${onCall ? ` --on-call ${onCall}` : ""}`, {
    stack: local.stack,
  });
  return {
    actions: [
      ...(found.isApiDisabled ? [enableApis([MONITORING_API], project)] : []),
      ...(isFirst && found.reporting.length === 0 ? [createMetrics(monitoring, settings.region)] : []),
      ...grants.actions,
    ],
    lastActions: policies.actions,
    results: [
      ...grants.results,
      ...(policies.needsAddress || isLate
        ? [ok(CHECK, `by email${address ? ` to ${address}` : ""}.\n${COST}`)]
        : []),
    ],
    settings: turnedOn.length > 0 ? {} : { alerts: "true" },
    notes: [
      isFirst && testEmailNote(local.stack, project),
      isLate &&
        "The alert policies can be created once the controllers report, so the last step is to run init again.",
      isSilent &&
        "No report has arrived from the controllers lately, so the alert policies were left as they are. Wait a few minutes, and run init again. If that does not help, `status` says why.",
    ].filter((note) => note !== false),
    afterUp: isLate || isSilent ? [again] : [],
  };
}

/** The first report ends the alert, so a `pulumi up` that starts at once can prevent the email. */
function testEmailNote(stack: string, project: string): string {
  return [
    `In about 10 minutes, an email will say that ${stack} is down or silent, and again every day until the cluster exists. It proves that the alerts arrive, so wait for it before you run \`pulumi up\`.`,
    `If none comes, look for its incident at https://console.cloud.google.com/monitoring/alerting?project=${project}`,
    "If there is no incident, the policy is at fault. If there is one, check that the mailbox accepts alerting-noreply@google.com.",
    "To cause another email once the cluster exists, stop one of its VMs for 20 minutes, before it has clients.",
  ].join("\n");
}

/** Undefined unless the stack's file says how the cluster will label its reports, and which account will send them. */
function plannedCluster(goal: Goal, vmAccount: VmAccount): Watched | undefined {
  const { local, project, settings } = goal;
  const isHidden = ["region", "namePrefix"].some((name) => local.encryptedSettings.includes(name));
  if (!local.readsStackFile || isHidden || !vmAccount.email) return undefined;
  return { project, labels: clusterLabels(settings), stack: stackName(goal) };
}

/**
 * The VMs get the role under their present account and their next one, so that a change of account stops no report.
 *
 * @param isRequired whether the policies are created before the first report, and would fire for good without the role.
 */
async function inspectGrants(
  goal: Goal,
  known: Known,
  deployed: readonly Deployed[],
  isRequired: boolean,
): Promise<Required<Pick<Part, "actions" | "results">>> {
  const { project, onCall, github } = goal;
  const { login, vmAccount } = known;
  const on = onProject(project);
  const next = vmAccount.email || knownAccountOf(goal);
  const nightly = accountOf("verify", project);
  const [nextExists, nightlyExists] = await Promise.all([
    !!next && (vmAccount.isNew || ((await accountExists(next, project)) ?? !!vmAccount.email)),
    accountExists(nightly, project),
  ]);
  const reporters = new Set([
    ...deployed.flatMap(({ accounts }) => accounts),
    ...(next && nextExists ? [next] : []),
  ]);
  const forAccount = (email: string, role: string, purpose: string): WantedGrant => ({
    on,
    role,
    member: `serviceAccount:${email}`,
    purpose,
  });
  const toReport = [...reporters].map((email) =>
    forAccount(email, REPORTER_ROLE, `${email} report to Cloud Monitoring`),
  );
  const toVerify = forAccount(nightly, VIEWER_ROLE, "etcd-verify check the alert policies");
  const toRead = [
    ...(nightlyExists ? [toVerify] : []),
    ...(onCall ? ON_CALL_ROLES : []).map((role) => ({
      on,
      role,
      member: String(onCall),
      purpose: `${onCall} use ${role} on ${on.label}`,
    })),
  ];
  const require = async (grant: WantedGrant): Promise<Part> => {
    const { actions, results } = await inspectGrant(CHECK, grant);
    return actions || results
      ? { actions: [{ ...grantAction(grant), needs: { on, ...on.toGrant, isCertain: true } }] }
      : {};
  };
  const offer = (grant: WantedGrant) => inspectOptionalGrant(CHECK, login, grant);
  const parts = await Promise.all([...toReport.map(isRequired ? require : offer), ...toRead.map(offer)]);
  return {
    // With --github, this run creates etcd-verify.
    actions: [
      ...parts.flatMap((part) => part.actions ?? []),
      ...(github && !nightlyExists ? [grantAction(toVerify)] : []),
    ],
    results: parts.flatMap((part) => part.results ?? []),
  };
}

/** Policies that outlive the reports would say that a healthy cluster is down. */
async function inspectLeftovers(goal: Goal, monitoring: Monitoring): Promise<Part> {
  const found = await lookUp(monitoring);
  if (found instanceof Error)
    return { results: [notChecked(CHECK, `whether the stack still has alert policies: ${found.message}`)] };
  const watched = { project: goal.project, labels: clusterLabels(goal.settings), stack: stackName(goal) };
  return { actions: deletePolicies(monitoring, watched, found) };
}

async function lookUp(monitoring: Monitoring): Promise<(Found & { isApiDisabled?: true }) | Error> {
  try {
    const [policies, channels, reporting] = await Promise.all([
      monitoring.policies(),
      monitoring.channels(),
      monitoring.reportingClusters(RECENT_MINUTES),
    ]);
    return { policies, channels, reporting };
  } catch (error) {
    if (!disabledApiIn((error as Error).message)) return error as Error;
    return { policies: [], channels: [], reporting: [], isApiDisabled: true };
  }
}

/** Only the user may decide that a new stack goes without alerts. A colleague without the role can rerun `init` with `--force`. */
function lookUpResult({ project }: Goal, isNewStack: boolean, error: Error): CheckResult {
  const role = `${EDITOR_ROLE} on the project ${project}`;
  if (isNewStack) return lookUpFailed(CHECK, error, role);
  return warning(
    CHECK,
    `the alert policies could not be read: ${error.message}`,
    `run init again with ${role}`,
  );
}
