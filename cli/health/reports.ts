// Whether the members' reports reach Cloud Monitoring. If they do not, an alert says that a healthy member is down.

import type { ReportCause } from "../../client/requests.ts";
import { REPORTER_ROLE } from "../../core/alerts/reports.ts";
import { MISSED_REPORTS, REPORTS_FAILING_MS } from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { formatTime } from "../format.ts";
import { namesOf, type Reached, reached, type Surveyed } from "../members/survey.ts";
import { checkOf, type Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";
import { convergeAgain } from "./memberData.ts";

const WHY_THE_EMAIL =
  "The alerts count a silent member as down, so this is why an email says, or soon will, that etcd or a member is down.";

/** `look` is a command for the controller that shows more. */
const FIXES: Record<ReportCause, { readonly advice: string; readonly look?: string }> = {
  unreachable: {
    advice:
      "The VM cannot reach monitoring.googleapis.com. Check that its subnet has Private Google Access or NAT, and that no firewall rule, route or DNS zone blocks HTTPS to Google's APIs.",
  },
  "no-token": {
    advice:
      "The VM gets no valid token from its metadata server. Check that nothing on the VM blocks that server, and that the VM's service account is neither disabled nor deleted: docs/operate/troubleshooting.md#the-vms-account-was-deleted",
  },
  denied: {
    advice: `The VMs' account needs ${REPORTER_ROLE}, and the API must be enabled. Run \`init\` again, which grants the role and enables the API. A new grant takes a few minutes to propagate: docs/operate/monitoring.md#alerts-by-email`,
  },
  clock: {
    advice:
      "Each report is dated by the VM's clock, which is wrong. Start or repair the VM's time service, which should follow metadata.google.internal.",
    look: "timedatectl",
  },
  rejected: {
    advice:
      "Google's error says why it rejects them. If it says that points are out of order, the VM's clock was set back, and the reports resume by themselves.",
  },
  outage: {
    advice:
      "Cloud Monitoring is unavailable, or is limiting the project's requests. The cluster needs no repair, and the reports resume by themselves. If this lasts, check the project's quotas and https://status.cloud.google.com",
  },
  unfinished: {
    advice: "The program that sends them does not run, hangs or is killed. Its log says why.",
    look: "journalctl -u etcd-report -n 30 --no-pager",
  },
};

export function reportFindings(evidence: Evidence): Finding[] {
  return reached(evidence.members).flatMap((member) => {
    const diagnosis = diagnoseTimer(member, evidence) ?? diagnoseFailure(member, evidence);
    return diagnosis ? [{ id: "reports-stopped", member: member.controller.name, ...diagnosis }] : [];
  });
}

type Diagnosis = Omit<Finding, "id"> | undefined;

function diagnoseTimer({ controller: { name }, status }: Reached, evidence: Evidence): Diagnosis {
  if (status.reports?.isTimerOn === false)
    return {
      problem: `The timer that reports to Cloud Monitoring is off on ${name}.`,
      advice: WHY_THE_EMAIL,
      command: toolCommand(`ssh ${name} sudo systemctl enable --now etcd-report.timer`, evidence.target),
    };
  // A VM that has not been set up, and an unfinished `up`, have their own findings.
  const isSetUp = status.state === "serving" && evidence.pendingPhases.length === 0;
  if (!evidence.hasAlerts || !isSetUp || status.reports !== null) return undefined;
  return {
    problem: `${name} has no timer that reports to Cloud Monitoring.`,
    advice: `${WHY_THE_EMAIL} Its converge phase installs the timer again.`,
    command: convergeAgain(name, evidence),
    deploys: true,
  };
}

/** Members with the same cause get the same text, which the screens show once. */
function diagnoseFailure(member: Reached, { members, target }: Evidence): Diagnosis {
  const failure = lastingFailure(member);
  if (!failure) return undefined;
  const alike = reached(members).filter((other) => lastingFailure(other)?.cause === failure.cause);
  const [first = member] = alike;
  const { reason, since } = lastingFailure(first) ?? failure;
  const { advice, look } = FIXES[failure.cause];
  // An outage of Cloud Monitoring, or a grant that is still propagating, is no fault of the cluster.
  const hasLasted = ((member.status.time ?? 0) - failure.since) * 1000 >= REPORTS_FAILING_MS;
  return {
    severity: hasLasted && failure.cause !== "outage" ? "warning" : "reminder",
    problem: `The reports of ${namesOf(alike)} to Cloud Monitoring have failed since ${formatTime(new Date(since * 1000))}: ${reason}`,
    advice: `${WHY_THE_EMAIL} ${advice}`,
    ...(look && {
      command: toolCommand(`ssh ${first.controller.name} sudo ${look}`, target),
      onlyLooks: true,
    }),
  };
}

/** A report or two that have failed cause no alert. */
export function uncheckedReports(members: readonly Surveyed[]): Evidence["unchecked"] {
  return Object.fromEntries(
    reached(members).flatMap((member) => {
      const failure = member.status.reports?.failure;
      if (!failure || lastingFailure(member) || !member.status.reports?.isTimerOn) return [];
      const patience = failure.cause === "denied" ? " A new grant takes a few minutes to propagate." : "";
      const why = `its last report did not reach Cloud Monitoring (${failure.reason}).${patience}`;
      return [[checkOf("reports", member.controller.name), why]];
    }),
  );
}

/** Format 35132126 does not record how many runs were killed, so one is enough. */
function lastingFailure({ status: { reports } }: Reached) {
  if (!reports?.isTimerOn || !reports.failure) return undefined;
  const { failure, missedCount } = reports;
  return missedCount >= MISSED_REPORTS || failure.cause === "unfinished" ? failure : undefined;
}
