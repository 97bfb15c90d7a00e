import { clusterLabels } from "../../../../core/alerts/reports.ts";
import { toolCommand } from "../../../../core/toolCommand.ts";
import { monthlyPrice, type Watched } from "../../../alerts/policies.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "../../../preflight/checkResult.ts";
import { type Fact, observed } from "../../../preflight/fact.ts";
import { MONITORING_API } from "../../../preflight/project.ts";
import { MONITORING_EDITOR_ROLE } from "../../../preflight/roleTable.ts";
import type { MonitoringFacts } from "../../facts/facts.ts";
import { stackName } from "../../goal/backend.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee } from "../../goal/localProject.ts";
import type { Situation } from "../answers/situation.ts";
import { enableApis } from "../apis.ts";
import { lookUpFailed, type Part, refused, withAlternative } from "../part.ts";
import { planAlertGrants } from "./alertGrants.ts";
import { createMetrics, deletePolicies, policyChanges } from "./policies.ts";

// Alerts by email: the API, the grants, the channel and the policies. A policy fires while its cluster is silent, so a
// running cluster's policies are created only once its reports have arrived.

const CHECK = "Alerts";
const COST =
  "A cluster's reports are about 10 MiB a month, which is free within a billing account's 150 MiB, and otherwise costs under $3.\n" +
  `Its policies will cost about $${monthlyPrice()} a month, from September 2027 at the earliest.`;

const NOTHING: MonitoringFacts = { policies: [], channels: [], reporting: [] };

export function planAlerts(situation: Situation): Part {
  const { local, onCall, alerts, facts } = situation;
  if (alerts === "none") return {};
  if (facts.clusters?.state === "unreadable")
    return { results: [notChecked(CHECK, `the stack's state could not be read: ${facts.clusters.reason}`)] };
  const monitoring = observed(facts.monitoring, "Cloud Monitoring");
  if (alerts === "off") {
    const note = `Nobody gets alerts while Pulumi.${local.stack}.yaml has \`alerts: false\`. To turn them on, remove that line, and run init again.`;
    return { ...deleteLeftovers(situation, monitoring), notes: onCall ? [note] : [] };
  }
  const alternative = canSee(local)
    ? `To go without alerts, write \`${local.name}:alerts: false\` in Pulumi.${local.stack}.yaml.`
    : "To go without alerts, leave out `alerts` and --on-call.";
  return withAlternative(setUp(situation, monitoring), alternative);
}

function setUp(situation: Situation, monitoring: Fact<MonitoringFacts>): Part {
  const { local, project, settings, onCall, access, isNewStack, facts } = situation;
  if (monitoring.state === "unreadable") {
    const grants = planAlertGrants(situation, false);
    const results = [...grants.results, lookUpResult(situation, monitoring.reason)];
    return { ...grants, results, cannotBeForced: isNewStack && !settings.alerts };
  }

  const [found, deployed] = [monitoring.value ?? NOTHING, facts.clusters?.value ?? []];
  const planned = isNewStack ? plannedCluster(situation) : undefined;
  const turnedOn = deployed.flatMap(({ watched }) => watched ?? []);
  const reporting = turnedOn.filter(({ labels }) =>
    found.reporting.some(
      ({ location, namespace }) => location === labels.location && namespace === labels.namespace,
    ),
  );
  const address = /^(?:group|user):(.*)/.exec(onCall ?? access.member ?? "")?.[1];
  const policies = policyChanges(
    project,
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
    return refused(problem(CHECK, detail, "give --on-call group:EMAIL or user:EMAIL"));
  }
  const isFirst = !!planned && policies.actions.length > 0;
  const grants = planAlertGrants(situation, isFirst);
  const isSilent = reporting.length < turnedOn.length;
  const again = toolCommand(`init --project ${project}${onCall ? ` --on-call ${onCall}` : ""}`, {
    stack: local.stack,
  });
  return {
    actions: [
      ...enableApis(monitoring.state === "absent" ? [MONITORING_API] : [], project),
      ...(isFirst && found.reporting.length === 0 ? [createMetrics(project, settings.region)] : []),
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
function plannedCluster(situation: Situation): Watched | undefined {
  return canSee(situation.local, "region", "namePrefix") && situation.vmAccount.isNamed
    ? clusterInFile(situation)
    : undefined;
}

function clusterInFile(goal: Goal): Watched {
  return { project: goal.project, labels: clusterLabels(goal.settings), stack: stackName(goal) };
}

/** Policies that outlive the reports would say that a healthy cluster is down. */
function deleteLeftovers(goal: Goal, monitoring: Fact<MonitoringFacts>): Part {
  if (monitoring.state === "unreadable")
    return {
      results: [notChecked(CHECK, `whether the stack still has alert policies: ${monitoring.reason}`)],
    };
  return { actions: deletePolicies(clusterInFile(goal), monitoring.value ?? NOTHING) };
}

/** Only the user may decide that a new stack goes without alerts. A colleague without the role can rerun `init` with `--force`. */
function lookUpResult({ project, isNewStack }: Situation, reason: string): CheckResult {
  const role = `${MONITORING_EDITOR_ROLE} on the project ${project}`;
  if (isNewStack) return lookUpFailed(CHECK, reason, role);
  return warning(CHECK, `the alert policies could not be read: ${reason}`, `run init again with ${role}`);
}
