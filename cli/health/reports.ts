// Whether the members' reports reach Cloud Monitoring. If they do not, an alert says that a healthy member is down.

import { REPORTER_ROLE } from "../../core/alerts/reports";
import { REPORTS_REFUSED_MS } from "../../core/limits";
import { toolCommand } from "../../core/toolCommand";
import { formatTime } from "../format";
import { namesOf, type Reached, reached, type Surveyed } from "../members/survey";
import { checkOf, type Evidence } from "./evidence";
import type { Finding } from "./finding";

export function reportFindings({ members, target }: Pick<Evidence, "members" | "target">): Finding[] {
  const refused = reached(members).filter(isRefusedForLong);
  // The members share an account, so one reason stands for all, and the screens show it once.
  const { reason, since = 0 } = refused[0]?.status.reports?.failure ?? {};
  return reached(members).flatMap((member): Finding[] => {
    const { name } = member.controller;
    if (member.status.reports?.isTimerOn === false)
      return [
        {
          id: "reports-stopped",
          member: name,
          problem: `The timer that reports to Cloud Monitoring is off on ${name}.`,
          advice: "Until it is on again, the alerts count this member as down.",
          command: toolCommand(`ssh ${name} sudo systemctl enable --now etcd-report.timer`, target),
        },
      ];
    if (!refused.includes(member)) return [];
    return [
      {
        id: "reports-stopped",
        member: name,
        problem: `The reports of ${namesOf(refused)} to Cloud Monitoring have been refused since ${formatTime(new Date(since * 1000))}: ${reason}`,
        advice: `The alerts count such a member as down. The VMs' account needs ${REPORTER_ROLE}, and the API must be enabled. Run \`init\` again, which grants the role and enables the API: docs/operate/monitoring.md#alerts-by-email`,
      },
    ];
  });
}

/** An outage of Cloud Monitoring, or a grant that is still propagating, is no fault of the cluster. */
export function uncheckedReports(members: readonly Surveyed[]): Evidence["unchecked"] {
  return Object.fromEntries(
    reached(members).flatMap((member) => {
      const failure = member.status.reports?.failure;
      if (!failure || isRefusedForLong(member)) return [];
      const patience = failure.isRefused ? " A new grant takes a few minutes to propagate." : "";
      const why = `its last report did not reach Cloud Monitoring (${failure.reason}).${patience}`;
      return [[checkOf("reports", member.controller.name), why]];
    }),
  );
}

function isRefusedForLong({ status: { reports, time = 0 } }: Reached): boolean {
  return !!reports?.failure?.isRefused && (time - reports.failure.since) * 1000 >= REPORTS_REFUSED_MS;
}
