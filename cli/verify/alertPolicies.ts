import { ALERTS, type Alert } from "../../core/alerts/queries.ts";
import { printable } from "../../core/printable.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { type AlertPolicy, type Channel, Monitoring } from "../alerts/monitoringApi.ts";
import { faultOf, findPolicy, titleOf, upgradeOf, type Watched, watches } from "../alerts/policies.ts";
import type { Finding } from "../health/finding.ts";
import { checkLogin } from "../preflight/tools.ts";
import type { CloudResult } from "./cloud.ts";

const CHECK = "alert policies";
const DOCS = "docs/operate/monitoring.md#alerts-by-email";

/** Checks that each alert of a cluster would reach someone. Never rejects, because Cloud Monitoring may be down. */
export async function checkAlertPolicies(watched: Watched | undefined): Promise<CloudResult> {
  if (!watched) return { differences: [], unchecked: {} };
  try {
    const { login, result } = await checkLogin();
    if (!login) throw new Error(result.detail);
    const monitoring = new Monitoring(watched.project, login);
    const [policies, channels] = await Promise.all([monitoring.policies(), monitoring.channels()]);
    return { differences: policyFindings(watched, policies, channels), unchecked: {} };
  } catch (error) {
    const { message } = error as Error;
    const advice = /permission/i.test(message) ? " Your login needs roles/monitoring.viewer." : "";
    return { differences: [], unchecked: { [CHECK]: message + advice } };
  }
}

function policyFindings(
  watched: Watched,
  policies: readonly AlertPolicy[],
  channels: readonly Channel[],
): Finding[] {
  const { project, labels, stack } = watched;
  const init = toolCommand(`init --project ${project}`, { stack });
  const runInit = (alert: Alert, fault: string): Finding[] => [
    {
      id: "alert-policy-broken",
      subject: `"${titleOf(alert, watched)}"`,
      problem: `${fault}, so nobody gets this alert`,
      advice: `\`init\` sets the policies up. To choose who gets the emails, add --on-call. If you are turning alerts off, run \`pulumi up\` instead: ${DOCS}`,
      command: init,
    },
  ];
  const invalid = (alert: Alert, reason: string): Finding => ({
    id: "alert-policy-broken",
    subject: `"${titleOf(alert, watched)}"`,
    problem: `Google has marked it as invalid (${printable(reason)}), so nobody gets this alert`,
    advice: `Correct it at https://console.cloud.google.com/monitoring/alerting/policies?project=${project}, or delete it there and run \`${init}\`, which creates it again with the channels of the other policies.`,
  });
  const outdated: Finding = {
    id: "alert-policy-outdated",
    severity: "reminder",
    problem: "written by an earlier release, whose queries miss some faults",
    advice: "`init` updates the queries, and keeps the channels and your other changes.",
    command: init,
  };
  const findings = ALERTS.flatMap((alert): Finding[] => {
    const policy = findPolicy(policies, alert, watched);
    if (!policy) return runInit(alert, "missing");
    if (!watches(policy, project, labels)) return runInit(alert, "it watches another cluster");
    const { code, message } = policy.validity ?? {};
    if (code || message) return [invalid(alert, message || `code ${code}`)];
    if (!policy.enabled) return runInit(alert, "disabled");
    const own = channels.filter(({ name }) => policy.notificationChannels.includes(name));
    if (own.length === 0) return runInit(alert, "its notification channel is missing");
    const ofChannels = own.filter(faultOf).map(
      (channel): Finding => ({
        id: "alert-channel-broken",
        // A team may have turned its emails off in favour of a pager.
        severity: own.every(faultOf) ? "warning" : "reminder",
        subject: printable(channel.displayName),
        problem: `${faultOf(channel)}, so it gets no alerts`,
        advice: `Enable or verify it, or take it off the policies: https://console.cloud.google.com/monitoring/alerting/notifications?project=${project}`,
      }),
    );
    return upgradeOf(policy, alert, watched) ? [...ofChannels, outdated] : ofChannels;
  });
  // The policies usually share their channels, and one `init` updates them all.
  return [
    ...new Map(findings.map((finding) => [`${finding.subject} ${finding.severity}`, finding])).values(),
  ];
}
