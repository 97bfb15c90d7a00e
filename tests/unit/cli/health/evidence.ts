import type { Evidence } from "../../../../cli/health/evidence.ts";
import type { Machine } from "../../../../cli/members/machines.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import type { Surveyed } from "../../../../cli/members/survey.ts";
import { restoreProgress } from "../../../../cli/restore/stage.ts";
import { stateRecordsIn } from "../../../../cli/restore/stateRecords.ts";
import { ControllerError } from "../../../../client/errors.ts";
import { backupName, backupTime } from "../../../../core/etcd/backup.ts";
import { replacementsIn } from "../../../../core/etcd/renewalDeadline.ts";
import { type FakeMember, fakeControllers, HEALTHY } from "../commands/fakeControllers.ts";

export const NOW = new Date("2030-01-01T12:00:00Z");
export const HOUR_MS = 3_600_000;

/** What a member reports about its backups while all is well. */
export const OWN_BACKUPS = { last: "", ageSeconds: 60, failure: "", isTimerOn: true };

/** The address of a backup that was made some hours ago. */
export function backupAt(hoursAgo: number, source = "controller-0", folder = "gs://backups"): string {
  return `${folder}/${backupName(new Date(NOW.getTime() - hoursAgo * HOUR_MS), source, "3.5.33")}`;
}

/** How a cluster differs from three healthy members without backups. */
export interface Situation
  extends Partial<
    Pick<Evidence, "now" | "target" | "recordedExpiry" | "renewalHours" | "pendingPhases" | "unchecked">
  > {
  readonly members?: readonly FakeMember[];
  /** The stack's outputs about the API servers' replaced certificates. */
  readonly outputs?: Readonly<Record<string, unknown>>;
  /** What Google says, by the member's index. */
  readonly machines?: Readonly<Record<number, Partial<Machine>>>;
  /** The addresses in the bucket. */
  readonly bucket?: readonly string[] | "missing" | "not checked";
  readonly bucketName?: string;
  readonly intervalMinutes?: number;
  readonly namePrefix?: string;
  /** How many controllers the last successful run had. By default, no run has recorded that. */
  readonly deployed?: number;
  readonly converged?: readonly string[];
  readonly untouched?: readonly string[];
}

export function evidenceOf(situation: Situation = {}): Evidence {
  const { members = [{}, {}, {}], machines = {}, bucket, intervalMinutes = 60, namePrefix = "" } = situation;
  const surveyed = members.map((member, index): Surveyed => {
    const controller = {
      ...(fakeControllers([], {})[0] as StackController),
      name: `${namePrefix}controller-${index}`,
    };
    if (member === "lost") return { controller, kind: "timeout", error: "Connection timed out" };
    if (member instanceof ControllerError) return { controller, kind: member.kind, error: member.message };
    return { controller, status: { ...HEALTHY, backups: bucket ? OWN_BACKUPS : null, ...member } };
  });
  const stored = (address: string) => ({
    address,
    time: backupTime(address) as Date,
    etcdVersion: "3.5.33",
    sizeBytes: 4128,
  });
  const joins = {
    deployed: surveyed.slice(0, situation.deployed ?? 0).map(({ controller }) => controller.name),
    converged: situation.converged ?? [],
    untouched: situation.untouched ?? [],
  };
  return {
    now: situation.now ?? NOW,
    target: situation.target ?? { stack: "prod" },
    project: "my-project",
    reach: "internal",
    members: surveyed,
    machines: new Map(
      Object.entries(machines).map(([index, machine]) => [
        `controller-${index}`,
        { project: "my-project", zone: "us-west1-b", vmStatus: "RUNNING", hasDisk: true, ...machine },
      ]),
    ),
    bucket: bucket && {
      name: situation.bucketName ?? "backups",
      intervalMinutes,
      writers: {},
      contents: typeof bucket === "string" ? bucket : bucket.map(stored),
    },
    recordedExpiry: situation.recordedExpiry ?? {},
    replacements: replacementsIn({ certificateExpiry: situation.recordedExpiry, ...situation.outputs }),
    renewalHours: situation.renewalHours ?? 720,
    clockAheadMs: 0,
    joins,
    pendingPhases: situation.pendingPhases ?? [],
    beingChanged: [],
    restore: restoreProgress({
      members: surveyed,
      facts: { ...stateRecordsIn([]), joins },
      machines: new Map(),
      configured: "",
    }),
    unchecked: situation.unchecked ?? {},
  };
}

const NO_ANSWER = {
  clusterId: null,
  role: null,
  revision: null,
  sizeBytes: null,
  inUseBytes: null,
  walFsync: null,
  memberIds: null,
};

/** What members report in these states. */
export const NO_QUORUM = { state: "no-quorum", alarms: null, lockHolder: null } as const;
export const STOPPED = { ...NO_QUORUM, ...NO_ANSWER, state: "stopped" } as const;

/** What Google says about these machines. */
export const VM_GONE = { vmStatus: null };
export const ALL_GONE = { vmStatus: null, hasDisk: false };
