// A member that serves fails each check in remote/alerts/verdicts.py whose fact it cannot read. The email then names a
// finding that the fact itself would not give.

import type { MemberStatus } from "../../client/requests.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { serving } from "../members/survey.ts";
import type { SharedId } from "./catalogue.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";

interface Fact {
  readonly id: SharedId;
  readonly what: string;
  readonly isUnread: (status: MemberStatus) => boolean;
  /** A command for the controller that shows the error. */
  readonly look: string;
}

const FACTS: readonly Fact[] = [
  {
    id: "boot-disk-full",
    what: "the free space on its boot disk",
    isUnread: ({ bootDisk }) => !bootDisk,
    look: "df /",
  },
  {
    id: "data-disk-full",
    what: "the free space on its data disk",
    // A disk that is not mounted is not checked, and has a finding of its own.
    isUnread: ({ dataDisk, data }) => !dataDisk && data !== "unknown",
    look: "df /var/lib/etcd",
  },
  {
    id: "database-nearly-full",
    what: "the size or the quota of its database",
    isUnread: ({ sizeBytes, quotaBytes }) => sizeBytes === null || !quotaBytes,
    look: "systemctl status etcd --no-pager",
  },
  {
    id: "member-crashed",
    what: "etcd's crashes in its journal",
    isUnread: ({ crashes }) => !crashes,
    look: "journalctl --verify",
  },
  {
    id: "certificate-expiring",
    what: "when its certificate expires",
    isUnread: ({ certificateExpiry }) => certificateExpiry === null,
    look: "openssl x509 -noout -enddate -in /etc/etcd/kubernetes.pem",
  },
  {
    id: "ca-expiring",
    what: "when its CA expires",
    isUnread: ({ caExpiry }) => caExpiry === null,
    look: "openssl verify -partial_chain -CAfile /etc/etcd/ca.pem /etc/etcd/kubernetes.pem",
  },
];

/** These are only reminders, because what could not be checked does not fail `verify`. */
export function unreadCheckFindings({ members, target }: Evidence): Finding[] {
  return serving(members).flatMap(({ controller: { name }, status }) =>
    FACTS.filter(({ isUnread }) => status.reports && isUnread(status)).map(
      ({ id, what, look }): Finding => ({
        id,
        severity: "reminder",
        member: name,
        problem: `${name} could not read ${what}.`,
        advice: `If an email names ${id}, this is why: a check that cannot be made counts as failed.`,
        command: toolCommand(`ssh ${name} sudo ${look}`, target),
        onlyLooks: true,
      }),
    ),
  );
}
