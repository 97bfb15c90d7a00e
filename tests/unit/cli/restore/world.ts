import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { backupsIn } from "../../../../cli/backups/storage";
import type { StackController } from "../../../../cli/members/stackController";
import { abortRestore } from "../../../../cli/restore/abort";
import { type RestoreIo, type RestoreOptions, readContext } from "../../../../cli/restore/context";
import { dryRunRestore } from "../../../../cli/restore/dryRun";
import { argumentToContinue, runRestore } from "../../../../cli/restore/run";
import { readAnswer } from "../../../../client/controller";
import { ControllerError } from "../../../../client/errors";
import type { InputOf, MemberStatus, Request, RestoreState } from "../../../../client/requests";
import { restoreName, restoreStashName } from "../../../../core/controller/phases";
import { withBackup } from "../../../../core/etcd/backup";
import { HEALTHY } from "../commands/fakeControllers";

export const OLD = "gs://bucket/20260131T110000Z-controller-0-3.5.33.db";
export const NEW = "gs://bucket/20260131T120000Z-controller-1-3.5.33.db";
export const OWN_DATA = "the data from before";

/** A database of three pages with bbolt's two headers, followed by its checksum as in a snapshot. */
export function snapshot(clusterVersion = "3.5.0"): Buffer {
  const database = Buffer.alloc(3 * 4096);
  for (const page of [0, 4096]) {
    database.writeUInt32LE(0xed0cdaed, page + 16);
    database.writeUInt32LE(4096, page + 24);
    database.writeBigUInt64LE(3n, page + 56);
  }
  database.write(`clusterVersion${clusterVersion}`, 9000);
  return Buffer.concat([database, createHash("sha256").update(database).digest()]);
}

/** One controller. tests/python/test_restore_requests.py shows that the real requests do what they do here. */
export class Member {
  isRunning: boolean;
  data = OWN_DATA;
  /** The backup of which it has built a copy beside its data. */
  prepared = "";
  marker: RestoreState["inProgress"] = null;
  unstarted = "";
  history: string[] = [];
  /** Why it cannot check a backup. */
  skipped = "";
  readonly refusals: Partial<Record<Request, string>> = {};

  constructor(
    readonly status: Partial<MemberStatus>,
    public isLost: boolean,
  ) {
    this.isRunning = !isLost && status.state !== "stopped";
  }
}

/**
 * A stack, a bucket and controllers in memory. Like the real ones, Pulumi skips a Command that has succeeded, a killed `up`
 * leaves its lock, and the bucket turns away a controller without read access.
 */
export class World {
  readonly members: Member[];
  /** Everything that changed something or was meant to, in order. */
  readonly calls: string[] = [];
  configured = "";
  /** The prefix of the controllers' names, and `namePrefix` in the stack's configuration. */
  prefix = "";
  configuredPrefix = "";
  sshReach = "";
  releaseUrl = "";
  readsKey = true;
  /** What a preview lists of other clusters in the stack. */
  otherClusters: { name: string; isUnchanged: boolean }[] = [];
  backupBucket = "bucket";
  deployed = { etcdVersion: "3.5.33", quotaBackendBytes: 2 ** 31, dataDiskSizeGb: 20 };
  declared = { ...this.deployed };
  last = "";
  restoredBackups: readonly string[] = [];
  resources = new Set<string>();
  isLocked = false;
  objects = [OLD, NEW];
  content = snapshot();
  canRead = false;
  /** How many pauses it takes until a grant has propagated. */
  propagation = 0;
  /** The errors of the next runs of `pulumi up`. */
  failures: string[] = [];
  access = { failure: "", hasAuthentication: false };
  /** Is called before each entry of {@link calls} takes effect. */
  before: (call: string) => void = () => undefined;
  interrupt = new AbortController();

  constructor(...members: (Partial<MemberStatus> | "lost")[]) {
    this.members = members.map((each) => new Member(each === "lost" ? {} : each, each === "lost"));
  }

  async restore(source?: string, options: Partial<RestoreOptions> = {}): Promise<void> {
    const context = await this.context({ continue: !source, ...options });
    await runRestore(source ?? argumentToContinue(context), context);
  }

  async dryRun(source: string): Promise<void> {
    await dryRunRestore(source, await this.context({}));
  }

  async abort(): Promise<void> {
    await abortRestore(await this.context({ abort: true }));
  }

  /** What a refusal, a dry run and an abort have to leave as it was. */
  surroundings() {
    const members = this.members.map(({ isRunning, data, prepared, marker }) => ({
      isRunning,
      data,
      prepared,
      marker,
    }));
    return { members, configured: this.configured, canRead: this.canRead };
  }

  private context(options: Partial<RestoreOptions>) {
    return readContext({ yes: true, grant: true, ...options }, this.io());
  }

  private act(call: string): void {
    this.before(call);
    this.calls.push(call);
  }

  private io(): RestoreIo {
    const setAccess = (call: string, canRead: boolean) => async () => {
      this.act(call);
      this.canRead = canRead;
    };
    return {
      signal: this.interrupt.signal,
      beginChanges: () => undefined,
      pause: async () => {
        this.act("pause");
        this.propagation--;
      },
      storage: {
        list: async () => backupsIn(this.objects.map((address) => `1  time  ${address}`).join("\n")),
        bucketsOf: async () => ["bucket"],
        copy: async (_from, to) => {
          if (!to.startsWith("gs://")) return writeFileSync(to, this.content);
          this.act("copy");
          this.objects.push(to);
        },
        grantRead: setAccess("grant", true),
        revokeRead: setAccess("revoke", false),
      },
      stack: {
        facts: () => ({
          controllers: this.members.map((member, index) => this.controller(member, index)),
          pulumiConnectsInside: true,
          cluster: "etcd",
          backupBucket: this.backupBucket,
          releaseUrl: this.releaseUrl,
          accounts: ["account"],
          lastRestoreFrom: this.last,
          restoredBackups: this.restoredBackups,
          limits: this.deployed,
          resources: [...this.resources].map((name) => ({ name, urn: name })),
        }),
        config: (key) =>
          ({ restoreFrom: this.configured, namePrefix: this.configuredPrefix, sshReach: this.sshReach })[
            key
          ] ?? "",
        setConfig: (_key, value) => {
          this.act("config");
          this.configured = value;
        },
        preview: async () => {
          this.act("preview");
          const names = [this.commandOf(0), restoreStashName("etcd", this.configured, "limits")];
          const own = names.map((name) => ({
            name,
            inputs: { input: this.declared },
            isUnchanged: this.resources.has(name),
          }));
          return [
            ...this.otherClusters.map((other) => ({ ...other, inputs: {} })),
            ...(this.readsKey ? own : []),
          ];
        },
        requireUnlocked: async () => this.takeLock("lock"),
        up: async (replaced) => this.up(replaced),
      },
    };
  }

  private takeLock(call: string): void {
    this.act(call);
    if (this.isLocked) throw new Error("the stack is currently locked");
  }

  private commandOf(index: number): string {
    return restoreName(`${this.prefix}member-${index}`, this.configured);
  }

  private up(replaced: readonly string[]): void {
    this.takeLock("up");
    this.isLocked = true;
    const failure = this.failures.shift() ?? this.runProgram(replaced);
    this.isLocked = false;
    if (failure) throw new Error(failure);
  }

  /** Returns the error, if the run fails. */
  private runProgram(replaced: readonly string[]): string | undefined {
    const { configured: backup, members } = this;
    for (const urn of replaced) this.resources.delete(urn);
    this.resources.add(restoreStashName("etcd", backup, "began"));
    if (members.length === 0) members.push(new Member({}, true));
    for (const member of members) member.isLost = false;
    if (!members.some(({ history }) => history.includes(backup))) {
      if (members.some(({ isRunning }) => isRunning)) return "ETCD_RUNS";
      for (const [index, member] of members.entries()) {
        if (this.resources.has(this.commandOf(index))) continue;
        if (![member.prepared, member.unstarted].includes(backup) && this.denial(backup))
          return this.denial(backup);
        this.act(`restore phase ${index}`);
        Object.assign(member, { data: backup, unstarted: backup, prepared: "" });
        this.resources.add(this.commandOf(index));
      }
      if (members.some(({ unstarted }) => unstarted !== backup)) return "not every controller has the data";
    }
    for (const [index, member] of members.entries()) {
      this.act(`bootstrap phase ${index}`);
      Object.assign(member, { isRunning: true, unstarted: "", history: withBackup(member.history, backup) });
    }
    this.act("outputs");
    this.last = backup;
    this.restoredBackups = withBackup(this.restoredBackups, backup);
    return undefined;
  }

  private denial(backup: string): string {
    const isAllowed = this.canRead && this.propagation <= 0;
    return isAllowed ? "" : `STORAGE_REFUSED: Cloud Storage rejected the request for ${backup}: 403 denied`;
  }

  private controller(member: Member, index: number): StackController {
    return {
      name: `${this.prefix}controller-${index}`,
      zone: "us-west1-a",
      ask: async (request, ...[input]) => {
        if (member.isLost) throw new ControllerError("timeout", "connection timed out");
        if (request !== "status") this.act(`${request} ${index}`);
        return readAnswer(request, JSON.stringify(this.answer(member, request, input as never)));
      },
      download: async (path) => writeFileSync(path, this.content),
    };
  }

  private answer(member: Member, request: Request, input: InputOf<"begin-restore">): object {
    const refuse = (message: string | undefined) => {
      if (message) throw new ControllerError("failed", message, message.split(":")[0]);
    };
    refuse(member.refusals[request]);
    switch (request) {
      case "status":
        return this.statusOf(member);
      case "prepare-restore":
      case "test-restore":
        if (member.skipped) return { found: null, skipped: member.skipped };
        refuse(this.denial(input.backup));
        if (request === "prepare-restore" && member.unstarted !== input.backup)
          member.prepared = input.backup;
        return { found: { revision: 4, sizeBytes: 2 ** 20, keys: 7 }, skipped: "" };
      case "check-room":
        return { sizeBytes: this.statusOf(member).sizeBytes };
      case "stored-revision":
        return { revision: this.statusOf(member).revision };
      case "check-access":
        return member.isRunning ? this.access : { ...this.access, failure: "etcd is stopped" };
      case "begin-restore":
        refuse(
          input.silent.some((name) => this.members[Number(name.at(-1))]?.isRunning)
            ? "ETCD_RUNS: it runs"
            : "",
        );
        return Object.assign(member, { marker: input });
      case "disable-etcd":
        return Object.assign(member, { isRunning: false });
      case "abort-restore":
        refuse(
          member.marker && member.history.includes(member.marker.backup)
            ? "RESTORE_UNFINISHED: too late"
            : "",
        );
        if (member.unstarted) member.data = OWN_DATA;
        Object.assign(member, { isRunning: true, unstarted: "", prepared: "" });
        return { isStarted: true };
      case "end-restore":
        return Object.assign(member, { marker: null, prepared: "" });
      default:
        throw new Error(`a restore is not expected to ask ${request}`);
    }
  }

  private statusOf({ status, isRunning, marker, unstarted, history }: Member): MemberStatus {
    const hasQuorum = this.members.filter((each) => each.isRunning).length > this.members.length / 2;
    const state = !isRunning ? "stopped" : hasQuorum ? "serving" : "no-quorum";
    const unmarked = { backup: unstarted, source: unstarted, beganMs: null, configKey: null, grant: null };
    const inProgress = marker ?? (unstarted ? unmarked : null);
    return { ...HEALTHY, ...status, state, restore: { inProgress, unstarted, history } };
  }
}
