import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bucketOf } from "../../../../cli/backups/storage.ts";
import type { Preview, PreviewStep } from "../../../../cli/guard/preview.ts";
import type { Machines } from "../../../../cli/members/machines.ts";
import type { JoinRecords } from "../../../../cli/members/membership.ts";
import { PreviewFailed, type StackFacts } from "../../../../cli/restore/restoreStack.ts";
import type { RunningReader } from "../../../../client/backupReader.ts";
import { ControllerError } from "../../../../client/errors.ts";
import type { AnswerTo, InputOf, MemberStatus, Request } from "../../../../client/requests.ts";
import { consentRefusal, missingConsent } from "../../../../components/rollout/restoreConsent.ts";
import { COMMAND_TYPE, restoreName, restoreStashName } from "../../../../core/controller/phases.ts";
import { withBackup } from "../../../../core/etcd/backup.ts";
import { parseUrn } from "../../../../core/urn.ts";
import { database } from "../backups/database.ts";
import { HEALTHY } from "../commands/fakeControllers.ts";
import { Member, refuse } from "./member.ts";
import { Operator, type Step } from "./operator.ts";

export const OLD = "gs://bucket/20260131T110000Z-controller-0-3.5.33.db";
export const NEW = "gs://bucket/20260131T120000Z-controller-1-3.5.33.db";

/** A database of three pages with bbolt's two headers, followed by its checksum as in a snapshot. */
export function snapshot(clusterVersion = "3.5.0"): Buffer {
  const content = database({ inHeaders: [3, 3], inFile: 3 });
  content.write(`clusterVersion${clusterVersion}`, 9000);
  return Buffer.concat([content, createHash("sha256").update(content).digest()]);
}

const STORAGE_CLIENT = readFileSync(join(import.meta.dirname, "../../../../remote/host/storage.py"), "utf8");

/** A controller's error for a 403. The field comes from its source, so that the two sides cannot drift apart. */
export function denialBy(bucket: string): string {
  return `STORAGE_REFUSED: ${/^DENIED_FIELD = "(.*)"$/m.exec(STORAGE_CLIENT)?.[1]?.replace("{}", bucket)}`;
}

const SNAPSHOT = snapshot();

/** The URN of a resource that belongs to a cluster. */
export function urnOf(type: string, name: string): string {
  return `urn:pulumi:prod::project::etcd-on-gce:index:EtcdCluster$${type}::${name}`;
}

const stashOf = (backup: string, kind: "began" | "limits") =>
  urnOf("pulumi:index:Stash", restoreStashName("etcd", backup, kind));

/**
 * A stack, a bucket and controllers in memory. Like the real ones, Pulumi skips a Command that has succeeded and locks the
 * state during an `up`, and the bucket turns away a controller without read access.
 */
export class World {
  /** Runs the commands of a test that needs only one operator. */
  readonly operator = new Operator(this);
  readonly members: Member[];
  /** Everything that changed something or was meant to, in order. */
  readonly calls: string[] = [];
  /** The prefix of the controllers' names, and `namePrefix` in the stack's configuration. */
  prefix = "";
  configuredPrefix = "";
  sshReach = "";
  releaseUrl = "";
  readsKey = true;
  /** What a preview lists besides this restore. */
  pending: PreviewStep[] = [];
  diagnostics: Preview["diagnostics"] = [];
  backupBucket = "bucket";
  deployed = { etcdVersion: "3.5.33", quotaBackendBytes: 2 ** 31, dataDiskSizeGb: 20 };
  declared = { ...this.deployed };
  last = "";
  restoredBackups: readonly string[] = [];
  /** The URNs in the state. */
  resources = new Set<string>();
  isLocked = false;
  hasFinishedUp = true;
  hasOnlyNewDisks = false;
  foundedAt: Date | undefined = new Date("2026-01-01");
  /** The controllers that the outputs list with a disk, although the state no longer has them. */
  diskOwners: string[] = [];
  joins: JoinRecords = { deployed: [], converged: [], untouched: [] };
  doesGoogleAnswer = true;
  objects = [OLD, NEW];
  content = SNAPSHOT;
  backupBytes = 1;
  /** What a controller finds when it restores the backup. */
  backupContents = { revision: 4, sizeBytes: 2 ** 20, keys: 7 };
  canRead = false;
  /** How many of the next reads of the bucket's policy fail. */
  policyFailures = 0;
  /** How many pauses it takes until a grant has propagated. */
  propagation = 0;
  /** The errors of the next runs of `pulumi up`. */
  failures: string[] = [];
  /** Is called once `pulumi up` has created the VMs and disks, and before it runs any phase. */
  afterVms: () => void = () => undefined;
  /** Stands for etcdctl on a copy of a backup, and returns its exit code. */
  runEtcdctl: () => Promise<number> = async () => 0;
  access = { failure: "", hasAuthentication: false };

  constructor(...members: (Partial<MemberStatus> | "lost")[]) {
    this.members = members.map((each) => new Member(each === "lost" ? {} : each, each === "lost"));
  }

  readonly restore = this.operator.restore.bind(this.operator);
  readonly dryRun = this.operator.dryRun.bind(this.operator);
  readonly abort = this.operator.abort.bind(this.operator);

  /** Leaves a restore of {@link OLD} unfinished. */
  async killRestoreBefore(step: string): Promise<this> {
    const { operator } = this;
    operator.before = (call) => (operator.isKilled ||= call === step);
    await expect(this.restore(OLD)).rejects.toThrow("killed");
    Object.assign(operator, { before: () => undefined, isKilled: false });
    return this;
  }

  /** What a refusal, a dry run and an abort have to leave as it was. */
  surroundings() {
    const members = this.members.map(({ isRunning, data, prepared, marker }) => ({
      isRunning,
      data,
      prepared,
      marker,
    }));
    return { members, configured: this.operator.configured, canRead: this.canRead };
  }

  hasQuorum(): boolean {
    const voters = new Set([...this.joins.deployed, ...this.joins.converged]).size || this.members.length;
    return this.members.filter(({ isRunning }) => isRunning).length > voters / 2;
  }

  facts(): Omit<StackFacts, "controllers"> {
    return {
      pulumiConnectsInside: true,
      cluster: "etcd",
      backupBucket: this.backupBucket,
      releaseUrl: this.releaseUrl,
      accounts: ["account"],
      lastRestoreFrom: this.last,
      restoredBackups: this.restoredBackups,
      hasOnlyNewDisks: this.hasOnlyNewDisks,
      foundedAt: this.foundedAt,
      limits: this.deployed,
      hasFinishedUp: this.hasFinishedUp,
      diskOwners: this.diskOwners,
      joins: this.joins,
      resources: [...this.resources].map((urn) => ({ name: parseUrn(urn).name, urn })),
    };
  }

  machines(names: readonly string[]): Machines {
    const onlyDisk = { project: "my-project", zone: "us-west1-a", vmStatus: null, hasDisk: true };
    const machineOf = (name: string) => this.members[Number(name.at(-1))]?.machine() ?? onlyDisk;
    return new Map(this.doesGoogleAnswer ? names.map((name) => [name, machineOf(name)]) : []);
  }

  preview(backup: string): Preview {
    const own = [this.commandOf(0, backup), stashOf(backup, "limits")].map((urn) => ({
      urn,
      op: this.resources.has(urn) ? "same" : "create",
      newState: { inputs: { input: this.declared } },
    }));
    const preview = {
      steps: [...this.pending, ...(this.readsKey ? own : [])],
      diagnostics: this.diagnostics,
    };
    const errors = this.diagnostics.filter(({ severity }) => severity === "error");
    if (errors.length > 0) throw new PreviewFailed(errors.map(({ message }) => message).join("\n"), preview);
    return preview;
  }

  requireUnlocked(): void {
    if (this.isLocked) throw new Error("the stack is currently locked");
  }

  /** After a kill, the lock is released as by `pulumi cancel`. */
  async up(
    backup: string,
    step: Step,
    command?: { confirmedBackup: string; replaced: readonly string[] },
  ): Promise<void> {
    await step("up", () => this.requireUnlocked());
    if (this.failures.length > 0) throw new Error(this.failures.shift());
    this.isLocked = true;
    try {
      if (!this.hasRestored(backup)) this.requireConsent(backup, command?.confirmedBackup);
      for (const urn of command?.replaced ?? []) this.resources.delete(urn);
      await this.runProgram(backup, step);
    } finally {
      this.isLocked = false;
    }
  }

  private hasRestored(backup: string): boolean {
    return this.members.some((member) => member.answers() && member.history.includes(backup));
  }

  /** Applies the program's own rule. */
  private requireConsent(backup: string, confirmedBackup: string | undefined): void {
    const withDisk = this.members
      .map((member, index) => ({ member, name: `${this.prefix}controller-${index}` }))
      .filter(({ member }) => member.machine().hasDisk);
    const answering = withDisk.filter(({ member }) => member.answers());
    const request = {
      backup,
      confirmedBackup,
      mayLoseData: withDisk.length > 0,
      isFounded: true,
      withDisk: withDisk.map(({ name }) => name),
      answers: new Map(answering.map(({ name, member }) => [name, member.stateBeforeRestore()])),
    };
    const reasons = missingConsent(request);
    if (reasons.length > 0) throw new Error(consentRefusal(request, reasons, {}));
  }

  private async runProgram(backup: string, step: Step): Promise<void> {
    const { members } = this;
    this.resources.add(stashOf(backup, "began"));
    if (members.length === 0) members.push(new Member({}, true));
    this.hasOnlyNewDisks ||= !members.some((member) => member.machine().hasDisk);
    for (const member of members) member.recreate();
    this.afterVms();
    if (!this.hasRestored(backup)) await this.restorePhases(backup, step);
    for (const [index, member] of members.entries())
      await step(`bootstrap phase ${index}`, () => {
        reach(member).bootstrap(backup);
        this.hasOnlyNewDisks = false;
      });
    await step("outputs", () => {
      this.last = backup;
      this.restoredBackups = withBackup(this.restoredBackups, backup);
    });
  }

  private async restorePhases(backup: string, step: Step): Promise<void> {
    for (const [index, member] of this.members.entries()) {
      const command = this.commandOf(index, backup);
      if (this.resources.has(command)) continue;
      await step(`restore phase ${index}`, () => {
        if (this.members.some(({ isRunning }) => isRunning)) refuse("ETCD_RUNS: it runs");
        if (![member.prepared, member.unstarted].includes(backup)) this.download(backup);
        reach(member).replaceData(backup);
        this.resources.add(command);
      });
    }
    if (this.members.some((member) => reach(member).unstarted !== backup))
      throw new Error("not every controller has the data");
  }

  private commandOf(index: number, backup: string): string {
    return urnOf(COMMAND_TYPE, restoreName(`${this.prefix}member-${index}`, backup));
  }

  private download(backup: string): void {
    if (!this.canRead || this.propagation > 0) refuse(denialBy(bucketOf(backup)));
  }

  startReader(member: Member, backup: string): RunningReader {
    reach(member);
    this.download(backup);
    return { exitCode: this.runEtcdctl() };
  }

  answer(
    member: Member,
    request: Request,
    input: InputOf<"begin-restore"> & InputOf<"claim-restore">,
  ): AnswerTo<Request> {
    const refusal = reach(member).refusals[request];
    if (refusal) refuse(refusal);
    if (input?.run && request !== "claim-restore") member.requireClaim(input.run);
    switch (request) {
      case "status":
        return this.statusOf(member);
      case "prepare-restore":
      case "test-restore":
        if (member.skipped) return { found: null, skipped: member.skipped };
        this.download(input.backup);
        if (request === "prepare-restore" && member.unstarted !== input.backup)
          member.prepared = input.backup;
        return { found: this.backupContents, skipped: "" };
      case "check-room":
        return { sizeBytes: this.statusOf(member).sizeBytes ?? this.backupBytes };
      case "stored-revision":
        return { revision: this.statusOf(member).revision };
      case "check-access":
        return member.isRunning ? this.access : { ...this.access, failure: "etcd is stopped" };
      case "claim-restore":
        member.claim(input.run, input.fingerprint);
        return {};
      case "begin-restore":
        if (input.silent.some((name) => this.members[Number(name.at(-1))]?.isRunning))
          refuse("ETCD_RUNS: it runs");
        member.marker = input;
        member.silentAtStart = input.silent;
        return {};
      case "disable-etcd":
        member.isRunning = false;
        member.isDisabled = true;
        member.mayHaveNewWrites = false;
        return {};
      case "abort-restore":
        member.abort();
        return { isStarted: member.isRunning };
      case "end-restore":
        Object.assign(member, { marker: null, silentAtStart: null, prepared: "" });
        return {};
      default:
        throw new Error(`a restore is not expected to ask ${request}`);
    }
  }

  private statusOf(member: Member): MemberStatus {
    const state = !member.isRunning ? "stopped" : this.hasQuorum() ? "serving" : "no-quorum";
    // Listing the alarms needs a quorum.
    const alarms = state === "serving" ? [] : null;
    return {
      ...HEALTHY,
      alarms,
      data: member.data ? "readable" : "absent",
      ...(member.isDiskDeleted ? { data: "unknown", dataDisk: null } : {}),
      ...member.status,
      state,
      restore: member.records(),
    };
  }
}

function reach(member: Member): Member {
  if (!member.answers()) throw new ControllerError(member.failureKind, "connection timed out");
  return member;
}
