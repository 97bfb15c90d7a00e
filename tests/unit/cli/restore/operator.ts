import { writeFileSync } from "node:fs";
import { backupsIn } from "../../../../cli/backups/storage.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { abortRestore } from "../../../../cli/restore/abort.ts";
import { type RestoreIo, type RestoreOptions, readContext } from "../../../../cli/restore/context.ts";
import { dryRunRestore } from "../../../../cli/restore/dryRun.ts";
import { readBackup } from "../../../../cli/restore/readBackup.ts";
import { argumentToContinue, runRestore } from "../../../../cli/restore/run.ts";
import { parseOriginMarker } from "../../../../core/etcd/backup.ts";
import { FakeClock } from "../../../fakeClock.ts";
import type { Member } from "./member.ts";
import type { World } from "./world.ts";

/** Takes one step that changes something, or is meant to. */
export type Step = <T>(call: string, effect: () => T) => Promise<T>;

const KILLED = new Error("killed");

/** Someone who runs the command in a checkout of their own. */
export class Operator {
  private readonly world: World;
  /** `restoreFrom` in their stack file. */
  configured = "";
  /** A killed process does not handle errors either, so nothing that it attempts afterwards has any effect. */
  isKilled = false;
  /** Is called before each step, which waits for it. */
  before: (call: string) => unknown = () => undefined;
  /** Is called after each step that has succeeded. */
  after: (call: string) => void = () => undefined;
  readonly clock = new FakeClock();
  readonly interrupt = new AbortController();
  private lastStep: Promise<unknown> = Promise.resolve();

  constructor(world: World) {
    this.world = world;
  }

  async restore(source?: string, options: Partial<RestoreOptions> = {}): Promise<void> {
    const context = await this.context({ continue: !source, ...options });
    await runRestore(source ?? argumentToContinue(context), context);
  }

  async dryRun(source: string): Promise<void> {
    await dryRunRestore(source, await this.context({ dryRun: true }));
  }

  async read(source: string, on?: string): Promise<number> {
    const streams = { stdin: undefined, stdout: process.stdout, stderr: process.stderr };
    return readBackup({ source, on, words: ["get", "key"] }, streams, await this.context({}));
  }

  async abort(): Promise<void> {
    await abortRestore(await this.context({ abort: true }));
  }

  /** Runs `pulumi up --refresh` by hand. */
  up(): Promise<void> {
    return this.world.up(this.configured, this.step);
  }

  context(options: Partial<RestoreOptions>) {
    return readContext({ yes: true, grant: true, ...options }, this.io());
  }

  /** Requests that are sent together take effect one at a time, so that something can happen between any two. */
  private readonly step: Step = (call, effect) => {
    const result = this.lastStep.then(async () => {
      await this.before(call);
      return this.takeEffect(call, effect);
    });
    this.lastStep = result.catch(() => undefined);
    return result;
  };

  private takeEffect<T>(call: string, effect: () => T): T {
    if (this.isKilled) throw KILLED;
    this.world.calls.push(call);
    const result = effect();
    this.after(call);
    return result;
  }

  private io(): RestoreIo {
    const { world, step } = this;
    const setAccess = (call: string, canRead: boolean) => () =>
      step(call, () => {
        world.canRead = canRead;
      });
    return {
      signal: this.interrupt.signal,
      beginChanges: () => undefined,
      clock: {
        nowS: () => this.clock.nowS(),
        sleep: (seconds) => step("pause", () => world.propagation--).then(() => this.clock.sleep(seconds)),
      },
      storage: {
        list: async () =>
          backupsIn(world.objects.map((address) => `${world.backupBytes}  time  ${address}`).join("\n")),
        markers: async () => world.objects.flatMap((address) => parseOriginMarker(address) ?? []),
        bucketsOf: async () => ["bucket"],
        copy: async (_from, to) => {
          if (to.startsWith("gs://")) await step("copy", () => world.objects.push(to));
          else writeFileSync(to, world.content);
        },
        readersOf: async () => {
          if (world.policyFailures-- > 0) throw new Error("the policy could not be read");
          return world.canRead ? ["account"] : [];
        },
        grantRead: setAccess("grant", true),
        revokeRead: setAccess("revoke", false),
      },
      stack: {
        facts: () => ({
          ...world.facts(),
          controllers: world.members.map((member, index) => this.controller(member, index)),
        }),
        machines: async (names) => world.machines(names),
        config: (key) =>
          ({ restoreFrom: this.configured, namePrefix: world.configuredPrefix, sshReach: world.sshReach })[
            key
          ] ?? "",
        setConfig: (_key, value) => this.takeEffect("config", () => (this.configured = value)),
        preview: async (_key, value) => world.preview(value),
        requireUnlocked: () => step("lock", () => world.requireUnlocked()),
        up: (confirmedBackup, replaced) => world.up(this.configured, step, { confirmedBackup, replaced }),
      },
    };
  }

  private controller(member: Member, index: number): StackController {
    const { world, step } = this;
    return {
      name: `${world.prefix}controller-${index}`,
      zone: "us-west1-a",
      ask: async (request, ...[input]) => {
        const answer = () => world.answer(member, request, input as never) as never;
        return request === "status" ? answer() : step(`${request} ${index}`, answer);
      },
      download: async (path) => writeFileSync(path, world.content),
      readBackup: ({ backup }) => step(`read ${backup} on ${index}`, () => world.startReader(member, backup)),
    };
  }
}
