// Faults as edits to the answers of a healthy cluster. What each one gives and causes is written down here, and is not
// taken from the catalogue, so that the catalogue can be wrong.

import { type EditedAnswers, NAMES } from "./editedAnswers.ts";

export interface Fault {
  /** The ID of its finding. */
  readonly gives: string;
  /** The findings on the same member, or of the cluster, that it causes or can cause. */
  readonly causes?: readonly string[];
  readonly onlyVerifySees?: true;
  /**
   * What it leaves of its member: `serving` can only happen to a member that serves, `silent` hides everything else about
   * the controller, and the others take the member down. Without this, it can happen in any of those states but `silent`.
   */
  readonly leaves?: "serving" | "serving for now" | "down" | "looks down" | "silent" | "silent but serving";
  /** It cannot be seen unless this many members serve. */
  readonly needsServing?: number;
  /** Someone has to decide what to do about it, so no repair of a later finding may come next. */
  readonly needsDecision?: true;
  apply(answers: EditedAnswers, name: string): void;
}

const HOUR_S = 3600;
const othersThan = (name: string) => NAMES.filter((other) => other !== name);

function crash(answers: EditedAnswers, name: string): void {
  // A crash loop on the same member has already set the time of the last crash.
  const last = answers.status(name).crashes?.last ?? {
    time: Math.floor(answers.nowS) - 5,
    result: "exit-code",
  };
  answers.status(name).crashes = { windowHours: 24, count: 4, last, areAcknowledged: false };
}

/** etcd has failed three times, at these intervals, and systemd has restarted it each time. */
export function crashEvery(answers: EditedAnswers, name: string, intervalS: number, result: string): void {
  crash(answers, name);
  const status = answers.status(name);
  const nowS = status.time ?? Math.floor(answers.nowS);
  const failures = [2, 1, 0].map((earlier) => ({ time: nowS - 3 - earlier * intervalS, result }));
  Object.assign(status.crashes ?? {}, { last: failures.at(-1) });
  Object.assign(status, { failures, isRestarting: status.state === "stopped" });
}

function failBackup(answers: EditedAnswers, name: string): void {
  Object.assign(answers.status(name).backups ?? {}, { failure: "it failed" });
}

function fillDataDisk(state: "stopped" | "unhealthy"): Fault {
  return {
    gives: "data-disk-full",
    causes: ["member-stopped", "member-unhealthy", "member-crash-loop", "member-crashed", "unit-state"],
    leaves: "down",
    needsDecision: true,
    apply(answers, name) {
      answers.takeDown(name, state);
      crashEvery(answers, name, 6, "exit-code");
      answers.status(name).dataDisk = { spacePercent: 100, inodesPercent: 1 };
    },
  };
}

export const FAULTS = {
  "etcd was stopped": {
    gives: "member-stopped",
    causes: ["unit-state"],
    leaves: "down",
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      answers.status(name).stoppedAt = Math.floor(answers.nowS) - 600;
    },
  },
  "etcd has exited": {
    gives: "member-stopped",
    causes: ["unit-state"],
    leaves: "down",
    apply: (answers, name) => answers.takeDown(name, "stopped"),
  },
  "etcd is frozen": {
    gives: "member-unhealthy",
    leaves: "down",
    apply: (answers, name) => answers.takeDown(name, "unhealthy"),
  },
  "etcd is killed at every start": {
    gives: "member-crash-loop",
    causes: ["member-crashed", "unit-state"],
    leaves: "down",
    needsDecision: true,
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      crashEvery(answers, name, 6, "oom-kill");
    },
  },
  "etcd is killed every 30 seconds": {
    gives: "member-crash-loop",
    causes: ["member-crashed"],
    leaves: "serving for now",
    needsDecision: true,
    apply: (answers, name) => crashEvery(answers, name, 30, "oom-kill"),
  },
  "the data disk is read-only": {
    gives: "data-disk-read-only",
    causes: ["member-crashed", "unit-state"],
    leaves: "down",
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      crashEvery(answers, name, 6, "exit-code");
      Object.assign(answers.status(name), { isDiskReadOnly: true });
    },
  },
  "the data disk is frozen": {
    gives: "data-disk-stalled",
    leaves: "down",
    apply: (answers, name) => answers.stallDisk(name, "writes"),
  },
  "its join was cut off": {
    gives: "member-joining",
    leaves: "down",
    apply(answers, name) {
      answers.cutOff(name, "unhealthy");
      Object.assign(answers.status(name), { role: "learner", hasLeader: true });
    },
  },
  "the data is gone": {
    gives: "member-no-data",
    causes: ["unit-state", "wal-missing"],
    leaves: "down",
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      answers.status(name).data = "absent";
      answers.differ(name, "data disk", "wal-missing", "write-ahead log", "present", "missing");
    },
  },
  "the data is damaged": {
    gives: "data-unreadable",
    causes: ["unit-state"],
    leaves: "down",
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      answers.status(name).data = "unreadable";
    },
  },
  "the disk was rolled back": {
    gives: "data-rolled-back",
    causes: ["unit-state"],
    leaves: "down",
    apply(answers, name) {
      answers.takeDown(name, "stopped");
      answers.status(name).isRolledBack = true;
    },
  },
  "a full data disk has stopped etcd": fillDataDisk("stopped"),
  "a full data disk keeps etcd from starting": fillDataDisk("unhealthy"),
  "the certificate has expired": {
    gives: "certificate-expiring",
    causes: ["member-unhealthy", "certificate-invalid"],
    leaves: "looks down",
    apply(answers, name) {
      answers.takeDown(name, "unhealthy");
      const end = Math.floor(answers.nowS) - HOUR_S;
      answers.status(name).certificateExpiry = end;
      const { certificateExpiry } = answers.inStack("Stack etcd-on-gce-lab").outputs;
      Object.assign(certificateExpiry as object, { [name]: new Date(end * 1000).toISOString() });
      answers.differ(name, "certificates", "certificate-invalid", "the certificate", "valid", "expired");
    },
  },
  "the VM is stopped": {
    gives: "vm-not-running",
    leaves: "silent",
    apply(answers, name) {
      answers.silence(name, "timeout", "Connection timed out");
      Object.assign(answers.inGoogle(`instances/${name}`).answer ?? {}, { status: "TERMINATED" });
    },
  },
  "Google is repairing the VM": {
    gives: "vm-not-running",
    leaves: "silent",
    apply(answers, name) {
      answers.silence(name, "timeout", "Connection timed out");
      Object.assign(answers.inGoogle(`instances/${name}`).answer ?? {}, { status: "REPAIRING" });
    },
  },
  "the VM is deleted": {
    gives: "vm-missing",
    causes: ["cloud-resource-deleted"],
    leaves: "silent",
    apply(answers, name) {
      answers.silence(name, "timeout", "Connection timed out");
      answers.inGoogle(`instances/${name}`).answer = null;
    },
  },
  "the login is refused": {
    gives: "login-refused",
    leaves: "silent but serving",
    apply: (answers, name) => answers.silence(name, "key-refused", "Permission denied (publickey)"),
  },
  "the host key is wrong": {
    gives: "host-key-mismatch",
    leaves: "silent but serving",
    apply: (answers, name) => answers.silence(name, "host-key", "Host key verification failed"),
  },
  "the write-ahead log is deleted": {
    gives: "wal-missing",
    leaves: "serving",
    needsServing: 1,
    apply(answers, name) {
      answers.status(name).data = "absent";
      answers.differ(name, "data disk", "wal-missing", "write-ahead log", "present", "missing");
    },
  },
  "new connections are blocked": {
    gives: "path-blocked",
    leaves: "serving",
    needsServing: 2,
    apply(answers, name) {
      for (const other of othersThan(name))
        Object.assign(answers.status(other).reaches?.[name] ?? {}, { peer: false });
    },
  },
  "it has skipped writes": {
    gives: "data-differs",
    leaves: "serving",
    needsServing: 2,
    apply(answers, name) {
      answers.status(name).isBehind = Object.fromEntries(othersThan(name).map((other) => [other, true]));
    },
  },
  "it has split off": {
    gives: "cluster-split",
    causes: ["cluster-id-differs", "leader-differs"],
    needsDecision: true,
    leaves: "serving",
    apply: (answers, name) =>
      void Object.assign(answers.status(name), { role: "leader", clusterId: name.slice(-1) }),
  },
  "the database is full": {
    gives: "alarm-nospace",
    leaves: "serving",
    apply(answers) {
      for (const name of NAMES) answers.status(name).alarms &&= ["NOSPACE"];
    },
  },
  "etcd has crashed four times": { gives: "member-crashed", apply: crash },
  "a backup has failed": { gives: "backup-failed", apply: failBackup },
  "the boot disk is full": {
    gives: "boot-disk-full",
    causes: ["backup-failed"],
    needsDecision: true,
    apply(answers, name) {
      answers.status(name).bootDisk = { spacePercent: 100, inodesPercent: 1 };
      failBackup(answers, name);
    },
  },
  "a reboot is due": {
    gives: "reboot-due",
    apply: (answers, name) => void answers.status(name).rebootReasons.push("a new kernel"),
  },
  "a client certificate was replaced": {
    gives: "client-certificate-replaced",
    apply(answers) {
      const deadline = new Date((answers.nowS + HOUR_S) * 1000).toISOString();
      Object.assign(answers.inStack("Stack etcd-on-gce-lab").outputs, {
        replacedCertificateExpiry: {
          "etcd-client": deadline,
        },
      });
    },
  },
  "the operator's clock is a day behind": {
    gives: "clock-differs",
    apply(answers) {
      answers.clockAheadS = -24 * HOUR_S;
      for (const name of NAMES) answers.status(name).time = Math.floor(answers.nowS);
    },
  },
  "etcd.env was edited": {
    gives: "file-changed",
    causes: ["member-stopped", "member-crash-loop"],
    onlyVerifySees: true,
    apply: (answers, name) => answers.differ(name, "files", "file-changed", "/etc/etcd/etcd.env", "a", "b"),
  },
  "a routing rule is missing": {
    gives: "metadata-rule-missing",
    causes: ["backup-failed"],
    onlyVerifySees: true,
    apply: (answers, name) =>
      answers.differ(name, "hardening", "metadata-rule-missing", "rule 90", "present", "missing"),
  },
  "the members' firewall rule is deleted": {
    gives: "cloud-resource-deleted",
    causes: ["path-blocked"],
    onlyVerifySees: true,
    apply(answers) {
      answers.inGoogle("firewalls/kubernetes-the-hard-way-etcd").answer = null;
    },
  },
} satisfies Record<string, Fault>;
