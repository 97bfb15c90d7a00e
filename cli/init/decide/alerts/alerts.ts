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
import { othersOnCall, peopleOnCall } from "../answers/peopleOnCall.ts";
import type { Situation } from "../answers/situation.ts";
import { enableApis } from "../apis.ts";
import { onCallFlags } from "../onCall.ts";
import { lookUpFailed, type Part, refused, withAlternative } from "../part.ts";
import { planAlertGrants } from "./alertGrants.ts";
import { createMetrics, deletePolicies, type PolicyChanges, policyChanges } from "./policies.ts";
import { addressOf, channelsFor, checkVerified, recipientsOf } from "./recipients.ts";

// Alerts by email: the API, the grants, the channel and the policies. A policy fires while its cluster is silent, so a
// running cluster's policies are created only once its reports have arrived.

const CHECK = "Alerts";
const COST =
  "A cluster's reports are about 10 MiB a month, which is free within a billing account's 150 MiB, and otherwise costs under $3.\n" +
  `Its policies will cost about $${monthlyPrice()} a month, from September 2027 at the earliest.`;

const GIVE_ON_CALL = "give --on-call group:EMAIL or user:EMAIL";
const UNVERIFIED_NOTE =
  "Verify the channel before you create the cluster. Only then can it get the email that the cluster is down or silent, which proves that the alerts arrive.";

const NOTHING: MonitoringFacts = { policies: [], channels: [], reporting: [] };

export function planAlerts(situation: Situation): Part {
  const { local, onCall, alerts, facts } = situation;
  if (alerts === "none") return {};
  if (alerts !== "off" && facts.clusters?.state === "unreadable")
    return { results: [notChecked(CHECK, `the stack's state could not be read: ${facts.clusters.reason}`)] };
  const monitoring = observed(facts.monitoring, "Cloud Monitoring");
  if (alerts === "off") {
    const note = `Nobody gets alerts while Pulumi.${local.stack}.yaml has \`alerts: false\`. To turn them on, remove that line, and run init again.`;
    const part = deleteLeftovers(situation, monitoring);
    // `verify` fails until the cluster has stopped reporting. Without the state, its policies suggest that it still does.
    const reports = facts.clusters?.value?.some(({ watched }) => watched) ?? !!part.actions?.length;
    const settings: Record<string, string> =
      situation.hasResources && reports ? { alerts: String(local.settings.alerts) } : {};
    return { ...part, settings, notes: onCall?.length ? [note] : [] };
  }
  const alternative = canSee(local)
    ? `To go without alerts, write \`${local.name}:alerts: false\` in Pulumi.${local.stack}.yaml.`
    : "To go without alerts, leave out `alerts` and --on-call.";
  return withAlternative(setUp(situation, monitoring), alternative);
}

function setUp(situation: Situation, monitoring: Fact<MonitoringFacts>): Part {
  const { local, project, settings, onCall, isNewStack, facts } = situation;
  if (monitoring.state === "unreadable") {
    const grants = planAlertGrants(situation, false, onCall ?? []);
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
  const recipients = recipientsOf(situation);
  const policies = policyChanges(
    project,
    planned ? [planned] : reporting,
    { ...found, reporting: [...found.reporting, ...turnedOn.map(({ labels }) => labels)] },
    recipients,
  );
  const isLate = !planned && turnedOn.length === 0;
  if (recipients.fallback.length === 0 && (policies.usesFallback || (isLate && isNewStack))) {
    const detail = "you are not logged in as a person, so there is no mailbox for the alerts";
    return { ...refused(problem(CHECK, detail, GIVE_ON_CALL)), needsPeopleFor: ["the alert policies"] };
  }
  const isFirst = !!planned && policies.actions.length > 0;
  const choosesPeople = policies.usesFallback || isLate;
  const grants = planAlertGrants(
    situation,
    isFirst,
    choosesPeople ? peopleOnCall(situation) : (onCall ?? []),
  );
  const isSilent = reporting.length < turnedOn.length;
  const createsPolicy = policies.actions.some(({ effect }) => effect?.kind === "createAlertPolicy");
  const addresses = (isLate ? recipients.fallback : policies.added).join(", ");
  const unverified = [...policies.channels, ...(facts.createdChannels ?? [])].flatMap((channel) =>
    checkVerified(CHECK, channel),
  );
  return {
    actions: [
      ...enableApis(monitoring.state === "absent" ? [MONITORING_API] : [], project),
      ...(createsPolicy ? [createMetrics(project, settings.region)] : []),
      ...grants.actions,
    ],
    lastActions: policies.actions,
    needsPeopleFor: choosesPeople ? ["the alert policies"] : [],
    results: [
      ...grants.results,
      ...(addresses || isLate ? [ok(CHECK, `by email${addresses && ` to ${addresses}`}.\n${COST}`)] : []),
      ...unverified,
    ],
    settings: turnedOn.length > 0 ? {} : { alerts: "true" },
    notes: [
      isFirst && (unverified.length > 0 ? UNVERIFIED_NOTE : testEmailNote(situation)),
      isLate &&
        "The alert policies can be created once the controllers report, so the last step is to run init again.",
      isSilent &&
        "No report has arrived from the controllers lately, so the alert policies were left as they are. Wait a few minutes, and run init again. If that does not help, `status` says why.",
      ...leftOutNotes(situation, policies),
    ].filter((note) => note !== false),
    afterUp:
      isLate || isSilent
        ? [toolCommand(`init --project ${project}${onCallFlags(onCall)}`, { stack: local.stack })]
        : [],
  };
}

/** A team may have taken someone off the policies on purpose, so `init` only says how to put them back. */
function leftOutNotes(situation: Situation, { channels, usesFallback }: PolicyChanges): string[] {
  const isOnlyEmail = channels.length > 0 && channels.every(({ labels }) => labels.email_address);
  if (usesFallback || !isOnlyEmail) return [];
  return othersOnCall(situation)
    .filter((member) => addressOf(member).every((address) => channelsFor(address, channels).length === 0))
    .map(
      (member) =>
        `${member} is on call, but gets no alerts. To change that, run init with${onCallFlags([member])}.`,
    );
}

/** The first report ends the alert, so a `pulumi up` that starts at once can prevent the email. */
function testEmailNote({ local: { stack }, project, copy }: Situation): string {
  const unless = copy ? ", unless you are recovering from an outage" : "";
  return [
    `In about 10 minutes, an email will say that ${stack} is down or silent, and again every day until the cluster exists. It proves that the alerts arrive, so wait for it before you create the cluster${unless}.`,
    `If none comes, look for its incident at https://console.cloud.google.com/monitoring/alerting?project=${project}`,
    "If there is no incident, the policy is at fault, so report that as a bug, and alert on etcd's metrics meanwhile. If there is one, check that the mailbox accepts alerting-noreply@google.com.",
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
