import { runVerify } from "../../cli/commands/verify.ts";
import { gatherEvidence } from "../../cli/health/gatherEvidence.ts";
import { renderStatus } from "../../cli/status/render.ts";
import { statusReport } from "../../cli/status/report.ts";
import { renderText } from "../../cli/verify/render.ts";
import type { VerifyReport } from "../../cli/verify/report.ts";
import type { FailureKind } from "../../client/errors.ts";
import type { CheckReport, MemberStatus } from "../../client/requests.ts";
import { BASE, type Recording, readRecording, replay } from "./recording.ts";

export const NAMES = ["controller-0", "controller-1", "controller-2"];
const TARGET = { stack: "prod" };
const HEALTHY = readRecording(BASE);

/** What a controller cannot find out while its etcd does not answer. */
const NO_ANSWER = {
  memberIds: null,
  clusterId: null,
  role: null,
  revision: null,
  sizeBytes: null,
  inUseBytes: null,
  walFsync: null,
};
/** What it cannot find out unless its member is serving. */
const NOT_SERVING = { isBehind: null, reaches: null, alarms: null, lockHolder: null };

/** The recorded answers of a healthy cluster, for a test to edit. */
export class EditedAnswers {
  readonly recording: Recording = structuredClone(HEALTHY);
  readonly nowS = Date.parse(HEALTHY.now) / 1000;
  /** How far the operator's clock is ahead. */
  clockAheadS = 0;
  private readonly silent = new Map<string, { error: string; kind: FailureKind }>();
  private readonly passing = new Map<string, Partial<MemberStatus>>();

  status(name: string): MemberStatus {
    return this.answer(`${name} status-with-probes`);
  }

  check(name: string): CheckReport {
    return this.answer(`${name} check`);
  }

  /** The part of the stack's state, or of Google's answers, whose key ends with these words. */
  inStack(end: string) {
    return this.recording.stack[keyEnding(this.recording.stack, end)] as Recording["stack"][string];
  }

  inGoogle(end: string) {
    return this.recording.google[keyEnding(this.recording.google, end)] as { answer: object | null };
  }

  differ(name: string, check: string, ...difference: CheckReport["differences"][string][number]): void {
    this.check(name).differences[check]?.push(difference);
  }

  /** Only this controller's first status has these values. */
  atFirst(name: string, values: Partial<MemberStatus>): void {
    this.passing.set(`${name} status-with-probes`, values);
  }

  /** SSH to this controller fails. */
  silence(name: string, kind: FailureKind, error: string): void {
    this.silent.set(name, { error, kind });
  }

  /** Its etcd does not answer, as in the recordings of a stopped and of a frozen member. */
  takeDown(name: string, state: "stopped" | "unhealthy"): void {
    Object.assign(this.status(name), NO_ANSWER, NOT_SERVING, { state });
    this.check(name).members = [];
    this.differ(
      name,
      "certificates",
      "certificate-not-served",
      "the certificate on both ports",
      "it",
      "none",
    );
    this.differ(name, "version", "check-failed", "version", "an answer", "curl failed");
    if (state === "stopped")
      this.differ(name, "unit", "unit-state", "unit ActiveState", "active", "inactive");
  }

  /** Its data disk does not answer, so the controller asks neither the disk nor etcd. */
  stallDisk(name: string, diskStall: "reads" | "writes"): void {
    this.takeDown(name, "unhealthy");
    const unread = { data: "unknown", dataDisk: null, quotaBytes: null, isRolledBack: null };
    Object.assign(this.status(name), unread, { diskStall });
  }

  /** Its etcd answers, but has no leader. */
  cutOff(name: string, state: "no-quorum" | "unhealthy"): void {
    const hasLeader = state === "unhealthy" ? false : null;
    Object.assign(this.status(name), NOT_SERVING, { state, hasLeader, role: "follower" });
    this.check(name).members = [];
    this.differ(name, "health", "check-failed", "health", "an answer", "etcdctl failed");
  }

  /** Runs both commands. `printed` returns what has gone to stdout. Jest's timers have to be fake. */
  async runBoth(printed: () => string) {
    jest.setSystemTime((this.nowS + this.clockAheadS) * 1000);
    const unrecorded: string[] = [];
    const forStatus = this.sources(unrecorded);
    const evidence = await gatherEvidence(TARGET, forStatus.state, forStatus.controllers, forStatus.google);
    const status = statusReport(evidence);
    const { state, controllers, google, history } = this.sources(unrecorded);
    const before = printed().length;
    await runVerify({ ...TARGET, format: "json" }, state, controllers, google, history);
    const verify: VerifyReport = JSON.parse(printed().slice(before));
    expect(unrecorded).toEqual([]);
    return {
      status,
      verify,
      statusText: renderStatus(status, evidence.now, TARGET),
      verifyText: renderText(verify),
    };
  }

  /** Every controller gives the same answer when it is asked again, except for the values from {@link atFirst}. */
  sources(unrecorded: string[] = []) {
    const [hashes] = Object.keys(HEALTHY.controllers).filter((key) => key.endsWith("hash-data"));
    const controllers = NAMES.flatMap((name) => {
      const answers = {
        status: this.status(name),
        "status-with-probes": this.status(name),
        check: this.check(name),
        "hash-data": this.answer<object>(hashes as string),
      };
      return Object.entries(answers).map(([request, answer]) => [
        `${name} ${request}`,
        [this.passing.get(`${name} ${request}`), undefined].map(
          (values) => this.silent.get(name) ?? { answer: { ...answer, ...values } },
        ),
      ]);
    });
    return replay({ ...this.recording, controllers: Object.fromEntries(controllers) }, unrecorded);
  }

  answer<T>(question: string): T {
    return (this.recording.controllers[question] as { answer: T }[])[0]?.answer as T;
  }
}

function keyEnding(entries: object, end: string): string {
  const key = Object.keys(entries).find((each) => each.endsWith(end));
  if (!key) throw new Error(`the recording has nothing that ends with ${end}`);
  return key;
}
