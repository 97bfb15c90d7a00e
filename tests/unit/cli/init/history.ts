import * as fc from "fast-check";
import { hasStackName } from "../../../../cli/alerts/policies.ts";
import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onProject, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { makeRoot } from "../../../companyPki.ts";
import { applyAction } from "./effects.ts";
import type { Outcome } from "./outcome.ts";
import { BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene, SECRET } from "./scene.ts";
import { PULUMI_CLOUD } from "./sceneAnswers.ts";

// What a team does with `init` over time. It follows the manual, every `Next:`, and the fix of a refusal.

export const LOGINS = ["you@example.com", "zoe@example.com"];
const PEOPLE = ["group:oncall@example.com", "group:platform@example.com", "user:ann@example.com"];

export const CUSTOM_ROLE = `projects/${PROJECT}/roles/etcdDeployer`;
const CAS: Record<string, string> = { dev: makeRoot().cert, staging: makeRoot().cert };
const LOOK_UPS = [
  ...[
    "pulumi stack ls",
    "buckets describe",
    "keys describe",
    "keyrings list",
    "service-accounts",
    "service-accounts list",
    "monitoring",
  ],
  ...[
    "projects get-iam-policy",
    "buckets get-iam-policy",
    "permissions",
    "^state",
    "^backups",
    "org-policies",
  ],
];

/** How a stack starts: the lines of its file, and whether the team creates it in Pulumi Cloud. */
const FILE = fc.record(
  {
    backupBucket: fc.constant(""),
    alerts: fc.constant(false),
    hasOwnCa: fc.constant(true),
    isInCloud: fc.constant(true),
  },
  { requiredKeys: [] },
);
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
  fc.record({ kind: fc.constant("switch stack"), file: FILE, request: REQUEST, copies: fc.boolean() }),
  fc.record({
    kind: fc.constantFrom("narrow a role", "revoke every role"),
    member: fc.constantFrom(...PEOPLE),
  }),
);
const STEP = fc.record({
  event: EVENT,
  login: fc.constantFrom(...LOGINS),
  /** Chooses the action that fails in the step's first run. */
  failure: fc.option(fc.nat(40), { freq: 2, nil: undefined }),
  /** The look-ups that fail in a run before that one. */
  failedLookUp: fc.option(fc.constantFrom(...LOOK_UPS), { freq: 2, nil: undefined }),
  /** Whether a stack without resources is deployed afterwards. */
  deploys: fc.boolean(),
});
export const HISTORIES = fc.record({
  file: FILE,
  request: REQUEST,
  steps: fc.array(STEP, { minLength: 1, maxLength: 8 }),
});

type Sample<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
export type Step = Sample<typeof STEP>;
export type History = Sample<typeof HISTORIES>;
type Request = Sample<typeof REQUEST>;

/** What the team has asked for in one stack. */
export interface Wishes {
  readonly onCall: Set<string>;
  /** Those whose channel the team has deleted, while the policies kept another one. */
  readonly takenOff: Set<string>;
  readonly isInCloud: boolean;
  hasAlerts: boolean;
  hasBackups: boolean;
  lastFlags: Partial<Flags>;
  lastLogin: string;
}

export class Team {
  readonly scene = new Scene();
  readonly wishes = new Map<string, Wishes>();
  /** Those who have a custom role in place of `roles/compute.admin`. */
  readonly narrowed = new Set<string>();
  /** Those who have lost every role, although an env file may still name them. */
  readonly gone = new Set<string>();

  constructor(file: Sample<typeof FILE>) {
    this.scene.pulumiLogin = PULUMI_CLOUD;
    this.addStack(file);
  }

  async take({ event, login, failure, failedLookUp, deploys }: Step): Promise<void> {
    const { scene } = this;
    scene.login = login;
    let from: string | undefined;
    switch (event.kind) {
      case "set alerts":
        scene.set({ alerts: event.alerts });
        this.current().hasAlerts = event.alerts;
        break;
      case "delete channels":
        await this.deleteChannels(event.first, event.count);
        break;
      case "start over":
        await this.startOver(event.removesStack);
        break;
      case "narrow a role":
        this.narrow(event.member);
        break;
      case "revoke every role":
        await this.revokeAll(event.member);
        break;
      case "switch stack":
        scene.switchTo(scene.stack === "dev" ? "staging" : "dev");
        from = event.copies && !this.wishes.has(scene.stack) ? "dev" : undefined;
        if (!this.wishes.has(scene.stack)) this.addStack(event.file, from);
        // The manual asks for a prefix. `init` can only insist on one once the first stack's account exists.
        if (!from && scene.stack === "staging" && !scene.accounts.some(({ email }) => email === CONTROLLERS))
          scene.set({ namePrefix: scene.stack });
        break;
    }
    const flags = { ...this.flagsFor("request" in event ? event.request : {}), ...(from && { from }) };
    const outcome = failedLookUp && (await this.initWithout(failedLookUp, flags));
    if (!outcome) await this.init(flags, deploys, failure);
    else if (deploys || scene.resources) await this.follow(outcome);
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
  async forEachStack(visit: (wishes: Wishes) => Promise<void>): Promise<void> {
    const { scene } = this;
    const start = scene.stack;
    for (const [stack, wishes] of this.wishes) {
      scene.switchTo(stack);
      await visit(wishes);
    }
    scene.switchTo(start);
  }

  private addStack({ hasOwnCa, isInCloud, ...file }: Sample<typeof FILE>, from?: string): void {
    const { scene } = this;
    if (!from)
      scene.set({
        deletionProtection: true,
        ...file,
        ...(hasOwnCa && { caCertificates: { "ca-1": CAS[scene.stack] }, caPrivateKeys: SECRET }),
      });
    if (isInCloud) Object.assign(scene, { resources: 0, backendUrl: PULUMI_CLOUD });
    const { alerts, backupBucket } = from ? (scene.otherStacks[from]?.settings ?? {}) : scene.settings;
    const [hasAlerts, hasBackups] = [String(alerts) !== "false", backupBucket !== ""];
    this.wishes.set(scene.stack, {
      isInCloud: !!isInCloud,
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
    const onCall = flags.onCall?.filter((member) => !this.gone.has(member)) ?? [];
    for (const member of onCall) {
      this.narrowed.delete(member);
      wishes.onCall.add(member);
      wishes.takenOff.delete(member);
    }
    wishes.lastLogin = this.scene.login;
    wishes.hasBackups ||= !!ownBucket;
    wishes.lastFlags = {
      ...flags,
      onCall,
      ...(ownBucket && { ...BACKUP_FLAGS, backupBucket: `${this.scene.stack}-backups` }),
    };
    return wishes.lastFlags;
  }

  /** A run in which some look-ups fail. Returns its outcome if it reports nothing that would make the team run it again. */
  private async initWithout(lookUp: string, flags: Partial<Flags>): Promise<Outcome | undefined> {
    const { scene } = this;
    // Nothing in the files shows yet that the team has created a stack in Pulumi Cloud.
    if (this.current().isInCloud && !scene.envFile) return undefined;
    const healthy = await scene.plan(flags);
    scene.failures = [[new RegExp(lookUp), "503 Service Unavailable"]];
    const outcome = await scene.plan(flags).catch((error: Error) => {
      if (!/503.*Nothing was changed/s.test(error.message)) throw error;
    });
    scene.failures = [];
    if (!outcome || outcome.problems.length > 0) return undefined;
    if (this.recipients().flat().length === 0) this.current().takenOff.clear();
    for (const action of outcome.actions ?? []) applyAction(scene, action);
    const findingsOf = ({ warnings, notChecked }: Outcome) => new Set([...warnings, ...notChecked]);
    return findingsOf(outcome).isSubsetOf(findingsOf(healthy)) ? outcome : undefined;
  }

  private async init(flags: Partial<Flags>, deploys: boolean, failure?: number): Promise<void> {
    const { scene } = this;
    if ((await scene.plan(flags)).problems.join().includes("namePrefix"))
      scene.set({ namePrefix: scene.stack });
    if (this.recipients().flat().length === 0) this.current().takenOff.clear();
    if (failure !== undefined) {
      const { actions = [] } = await scene.plan(flags);
      for (const action of actions.slice(0, failure % actions.length)) applyAction(scene, action);
    }
    const outcome = await scene.run(flags);
    if (deploys || scene.resources) await this.follow(outcome);
  }

  private async follow({ nextCommands, next = "" }: Outcome): Promise<void> {
    const { scene } = this;
    const startEmpty = /^- Empty: `(.*)`/m.exec(next)?.[1]?.split(" && ") ?? [];
    for (const command of [...nextCommands, ...startEmpty]) {
      const [, name, value] = /^pulumi config set .*:(\w+) (\S+)$/.exec(command) ?? [];
      if (name) scene.set({ [name]: value });
      if (/^pulumi up| restore .*latest$/.test(command)) this.deploy();
      if (command.includes(" init ")) {
        const onCall = [...command.matchAll(/--on-call (\S+)/g)].map(([, member]) => String(member));
        await this.follow(await scene.run({ onCall }));
      }
      if (command.includes(" verify "))
        expect(this.recipients()).toHaveLength(scene.clusters[0]?.watched ? 3 : 0);
    }
  }

  /** Follows "What `pulumi up` calls" in security.md. */
  private narrow(member: string): void {
    const [{ scene }, project] = [this, onProject(PROJECT)];
    if (!scene.grantsOn(project).includes(`roles/compute.admin ${member}`)) return;
    scene.revoke(project, member, "roles/compute.admin");
    scene.grant(project, member, CUSTOM_ROLE);
    this.narrowed.add(member);
  }

  /** An administrator removes someone's roles and channel, and forgets the env files. */
  private async revokeAll(member: string): Promise<void> {
    const { scene } = this;
    for (const label of Object.keys(scene.policies)) scene.revoke({ label }, member);
    this.gone.add(member);
    for (const { onCall } of this.wishes.values()) onCall.delete(member);
    const channel = scene.monitoring.channels.findIndex(({ displayName }) =>
      member.endsWith(`:${displayName}`),
    );
    if (channel >= 0) await this.deleteChannels(channel, 1);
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
  private async deleteChannels(first: number, count: number): Promise<void> {
    const { monitoring } = this.scene;
    const deleted = monitoring.channels.splice(count > 1 ? 0 : first, count);
    for (const policy of monitoring.policies)
      policy.notificationChannels = policy.notificationChannels.filter(
        (name) => !deleted.some((one) => one.name === name),
      );
    await this.forEachStack(async ({ onCall, takenOff }) => {
      for (const member of onCall)
        if (deleted.some(({ displayName }) => member.endsWith(`:${displayName}`))) takenOff.add(member);
      await this.init({}, false);
    });
  }

  /** Follows "Destroy the stack" in replace-member.md. */
  private async startOver(removesStack: boolean): Promise<void> {
    const { scene } = this;
    scene.set({ alerts: false });
    await this.init({}, false);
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
    // A team creates a stack in Pulumi Cloud again itself.
    Object.assign(scene, {
      clusters: [],
      resources: removesStack && !this.current().isInCloud ? undefined : 0,
    });
    scene.set({ alerts: this.current().hasAlerts });
  }
}
