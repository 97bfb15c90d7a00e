import { ALERTS, type Alert } from "../../core/alerts/queries";
import { printable } from "../../core/printable";
import { toolCommand } from "../../core/toolCommand";
import { type AlertPolicy, type Channel, Monitoring } from "../alerts/monitoringApi";
import { faultOf, findPolicy, titleOf, type Watched, watches } from "../alerts/policies";
import type { Finding } from "../health/finding";
import { checkLogin } from "../preflight/tools";
import type { CloudResult } from "./cloud";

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
  const runInit = (alert: Alert, fault: string): Finding[] => [
    {
      id: "alert-policy-broken",
      subject: `"${titleOf(alert, watched)}"`,
      problem: `${fault}, so nobody gets this alert`,
      advice: `\`init\` sets the policies up. To choose who gets the emails, add --on-call. If you are turning alerts off, run \`pulumi up\` instead: ${DOCS}`,
      command: toolCommand(`init --project ${project}`, { stack }),
    },
  ];
  const findings = ALERTS.flatMap((alert): Finding[] => {
    const policy = findPolicy(policies, alert, watched);
    if (!policy) return runInit(alert, "missing");
    if (!watches(policy, project, labels)) return runInit(alert, "it watches another cluster");
    if (!policy.enabled) return runInit(alert, "disabled");
    const own = channels.filter(({ name }) => policy.notificationChannels.includes(name));
    if (own.length === 0) return runInit(alert, "its notification channel is missing");
    return own.filter(faultOf).map((channel) => ({
      id: "alert-channel-broken",
      // A team may have turned its emails off in favour of a pager.
      severity: own.every(faultOf) ? "warning" : "reminder",
      subject: printable(channel.displayName),
      problem: `${faultOf(channel)}, so it gets no alerts`,
      advice: `Enable or verify it, or take it off the policies: https://console.cloud.google.com/monitoring/alerting/notifications?project=${project}`,
    }));
  });
  // The policies usually share their channels.
  return [
    ...new Map(findings.map((finding) => [`${finding.subject} ${finding.severity}`, finding])).values(),
  ];
}
