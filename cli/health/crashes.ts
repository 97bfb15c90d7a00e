// Members that have crashed recently. systemd restarts etcd within seconds, so they usually look healthy.

import { toolCommand } from "../../core/toolCommand";
import { formatTime } from "../format";
import type { Reached } from "../members/survey";
import type { Evidence } from "./evidence";
import type { Finding } from "./finding";
import { REPEATED_CRASHES } from "./limits";

const DOCS = "docs/operate/repairs.md#crashes";

/** Acknowledged crashes are only a reminder. Otherwise `verify` would fail the very deployment that has fixed them. */
export function crashFindings(
  { controller: { name }, status: { crashes } }: Reached,
  { target }: Evidence,
): Finding[] {
  if (!crashes?.last) return [];
  const { count, windowHours, last, areAcknowledged } = crashes;
  const period = `in the last ${windowHours} hours`;
  const howOften = count === 1 ? `once ${period},` : `${count} times ${period}, most recently`;
  const isOngoing = count >= REPEATED_CRASHES && !areAcknowledged;
  return [
    {
      id: "member-crashed",
      severity: isOngoing ? "warning" : "reminder",
      member: name,
      problem: `etcd on ${name} has crashed ${howOften} at ${formatTime(new Date(last.time * 1000))} (${last.result}).`,
      advice: isOngoing
        ? `Its log says why. Fix the cause, then run \`sudo systemctl reset-failed etcd\` on the controller: ${DOCS}`
        : `Its log says why: ${DOCS}`,
      command: toolCommand(
        `ssh ${name} sudo journalctl -u etcd --since @${last.time - 60} --until @${last.time + 1} --no-pager`,
        target,
      ),
    },
  ];
}
