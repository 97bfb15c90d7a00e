import * as fc from "fast-check";
import { hasStackName } from "../../../../cli/alerts/policies.ts";
import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { applyAction } from "./effects.ts";
import type { Outcome } from "./outcome.ts";
import { BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene } from "./scene.ts";

// What a team does with `init` over time. It follows the manual, every `Next:`, and the fix of a refusal.

export const LOGINS = ["you@example.com", "zoe@example.com"];
const PEOPLE = ["group:oncall@example.com", "group:platform@example.com", "user:ann@example.com"];

const FILE = fc.record({ backupBucket: fc.constant(""), alerts: fc.constant(false) }, { requiredKeys: [] });
const REQUEST = fc.record(
  {
    onCall: fc.shuffledSubarray(PEOPLE, { minLength: 1 }),
    osLogin: fc.constant(true),
    ownBucket: fc.constant(true),
  },
  { requiredKeys: [] },
);
const EVENT = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("init"), request: REQUEST }) },
  fc.record({ kind: fc.constant("set alerts"), alerts: fc.boolean() }),
  fc.record({ kind: fc.constant("delete channels"), first: fc.nat(3), count: fc.constantFrom(1, 9) }),
  fc.record({ kind: fc.constant("start over"), removesStack: fc.boolean() }),
  fc.record({ kind: fc.constant("switch stack"), file: FILE, request: REQUEST }),
);
const STEP = fc.record({
  event: EVENT,
  login: fc.constantFrom(...LOGINS),
  /** Chooses the action that fails in the step's first run. */
  failure: fc.option(fc.nat(40), { freq: 2, nil: undefined }),
  /** Whether a stack without resources is deployed afterwards. */
  deploys: fc.boolean(),
});
export const HISTORIES = fc.record({
  file: FILE,
  request: REQUEST,
  steps: fc.array(STEP, { minLength: 1, maxLength: 8 }),
});

type Sample<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
type Step = Sample<typeof STEP>;
export type History = Sample<typeof HISTORIES>;
type Request = Sample<typeof REQUEST>;

/** What the team has asked for in one stack. */
export interface Wishes {
  readonly onCall: Set<string>;
  /** Those whose channel the team has deleted, while the policies kept another one. */
  readonly takenOff: Set<string>;
  hasAlerts: boolean;
  hasBackups: boolean;
  lastFlags: Partial<Flags>;
  lastLogin: string;
}

export class Team {
  readonly scene = new Scene();
  readonly wishes = new Map<string, Wishes>();

  constructor(file: Sample<typeof FILE>) {
    this.scene.set({ deletionProtection: true, ...file });
    this.addStack(file);
  }

  take({ event, login, failure, deploys }: Step): void {
    const { scene } = this;
    scene.login = login;
    switch (event.kind) {
      case "set alerts":
        scene.set({ alerts: event.alerts });
        this.current().hasAlerts = event.alerts;
        break;
      case "delete channels":
        this.deleteChannels(event.first, event.count);
        break;
      case "start over":
        this.startOver(event.removesStack);
        break;
      case "switch stack":
        scene.switchTo(scene.stack === "dev" ? "staging" : "dev", {
          deletionProtection: true,
          ...event.file,
        });
        if (!this.wishes.has(scene.stack)) this.addStack(event.file);
        // The manual asks for a prefix. `init` can only insist on one once the first stack's account exists.
        if (scene.stack === "staging" && !scene.accounts.some(({ email }) => email === CONTROLLERS))
          scene.set({ namePrefix: scene.stack });
        break;
    }
    this.init(this.flagsFor("request" in event ? event.request : {}), deploys, failure);
  }

  /** The addresses that each of the current stack's policies emails. */
  recipients(): string[][] {
    const { monitoring, stack } = this.scene;
    return monitoring.policies
      .filter((policy) => hasStackName(policy, stack))
      .map(({ notificationChannels }) =>
        monitoring.channels.flatMap(({ name, labels }) =>
          notificationChannels.includes(name) ? String(labels.email_address) : [],
        ),
      );
  }

  /** Calls back with each stack as the scene's current one. */
  forEachStack(visit: (wishes: Wishes) => void): void {
    const { scene } = this;
    const start = scene.stack;
    for (const [stack, wishes] of this.wishes) {
      scene.switchTo(stack);
      visit(wishes);
    }
    scene.switchTo(start);
  }

  private addStack(file: Sample<typeof FILE>): void {
    const [hasAlerts, hasBackups] = [!("alerts" in file), !("backupBucket" in file)];
    this.wishes.set(this.scene.stack, {
      onCall: new Set(),
      takenOff: new Set(),
      hasAlerts,
      hasBackups,
      lastFlags: {},
      lastLogin: "",
    });
  }

  private current(): Wishes {
    return this.wishes.get(this.scene.stack) as Wishes;
  }

  private flagsFor({ ownBucket, ...flags }: Request): Partial<Flags> {
    const wishes = this.current();
    for (const member of flags.onCall ?? []) {
      wishes.onCall.add(member);
      wishes.takenOff.delete(member);
    }
    wishes.lastLogin = this.scene.login;
    wishes.hasBackups ||= !!ownBucket;
    wishes.lastFlags = {
      ...flags,
      ...(ownBucket && { ...BACKUP_FLAGS, backupBucket: `${this.scene.stack}-backups` }),
    };
    return wishes.lastFlags;
  }

  private init(flags: Partial<Flags>, deploys: boolean, failure?: number): void {
    const { scene } = this;
    if (scene.plan(flags).problems.join().includes("namePrefix")) scene.set({ namePrefix: scene.stack });
    if (this.recipients().flat().length === 0) this.current().takenOff.clear();
    if (failure !== undefined) {
      const { actions = [] } = scene.plan(flags);
      for (const action of actions.slice(0, failure % actions.length)) applyAction(scene, action);
    }
    const outcome = scene.run(flags);
    if (deploys || scene.resources) this.follow(outcome);
  }

  private follow({ nextCommands }: Outcome): void {
    const { scene } = this;
    for (const command of nextCommands) {
      const [, name, value] = /^pulumi config set .*:(\w+) (\S+)$/.exec(command) ?? [];
      if (name) scene.set({ [name]: value });
      if (/^pulumi up| restore .*latest$/.test(command)) this.deploy();
      if (command.includes(" init ")) {
        const onCall = [...command.matchAll(/--on-call (\S+)/g)].map(([, member]) => String(member));
        this.follow(scene.run({ onCall }));
      }
      if (command.includes(" verify "))
        expect(this.recipients()).toHaveLength(scene.clusters[0]?.watched ? 3 : 0);
    }
  }

  private deploy(): void {
    this.stopReports();
    this.scene.up();
  }

  private stopReports(): void {
    const { monitoring, clusters } = this.scene;
    monitoring.reporting = monitoring.reporting.filter((labels) => labels !== clusters[0]?.watched?.labels);
  }

  /** Google also takes a deleted channel off every policy. `verify` then advises `init` for each stack. */
  private deleteChannels(first: number, count: number): void {
    const { monitoring } = this.scene;
    const deleted = monitoring.channels.splice(count > 1 ? 0 : first, count);
    for (const policy of monitoring.policies)
      policy.notificationChannels = policy.notificationChannels.filter(
        (name) => !deleted.some((one) => one.name === name),
      );
    this.forEachStack(({ onCall, takenOff }) => {
      for (const member of onCall)
        if (deleted.some(({ displayName }) => member.endsWith(`:${displayName}`))) takenOff.add(member);
      this.init({}, false);
    });
  }

  /** Follows "Destroy the stack" in replace-member.md. */
  private startOver(removesStack: boolean): void {
    const { scene } = this;
    scene.set({ alerts: false });
    this.init({}, false);
    this.stopReports();
    // Pulumi deletes the account that the program has created, and Google deletes its policy with it.
    const [email] = scene.settings.serviceAccountEmail ? [] : (scene.clusters[0]?.accounts ?? []);
    scene.accounts = scene.accounts.filter((account) => account.email !== email);
    const label = email && onServiceAccount(email, PROJECT).label;
    scene.policies = Object.fromEntries(Object.entries(scene.policies).filter(([name]) => name !== label));
    const member = `"serviceAccount:${email}"`;
    scene.policies = JSON.parse(
      JSON.stringify(scene.policies).replaceAll(member, `"deleted:serviceAccount:${email}?uid=1"`),
    );
    Object.assign(scene, { clusters: [], resources: removesStack ? undefined : 0 });
    scene.set({ alerts: this.current().hasAlerts });
  }
}
