import { stringify } from "yaml";
import type { AlertPolicy, Channel } from "../../../../cli/alerts/monitoringApi.ts";
import { bindingsIn, type Policy } from "../../../../cli/iamPolicy.ts";
import { decide } from "../../../../cli/init/decide/plan.ts";
import type {
  BucketDescription,
  DeployedCluster,
  Facts,
  MonitoringFacts,
  Provider,
  ServiceAccount,
} from "../../../../cli/init/facts/facts.ts";
import { configIn } from "../../../../cli/init/goal/copiedFile.ts";
import { type Copy, type CopyFlags, copyOf } from "../../../../cli/init/goal/copy.ts";
import { type Flags, type Goal, goalOf } from "../../../../cli/init/goal/goal.ts";
import type { Checkout, LocalProject, StackFiles } from "../../../../cli/init/goal/localProject.ts";
import { OLDEST_PULUMI } from "../../../../cli/preflight/access.ts";
import { known } from "../../../../cli/preflight/fact.ts";
import { type IamResource, onBucket } from "../../../../cli/preflight/iam.ts";
import type { OrgPolicy } from "../../../../cli/preflight/policies.ts";
import { MONITORING_API, type Project } from "../../../../cli/preflight/project.ts";
import { inNamespace, requireValidSettings, STARTER_SETTINGS } from "../../../../cli/preflight/stackFile.ts";
import { type ClusterLabels, clusterLabels } from "../../../../core/alerts/reports.ts";
import { backupName } from "../../../../core/etcd/backup.ts";
import { prefixed } from "../../../../core/etcd/topology.ts";
import { ownAccountId } from "../../../../core/plan/vmShape.ts";
import { shippedSettings } from "../../../stacks/index.ts";
import { applyAction } from "./effects.ts";
import { observerOf } from "./observer.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";

export const PROJECT = "my-dev-project";
export const YOU = "user:you@example.com";
export const accountNamed = (id: string): string => `${id}@${PROJECT}.iam.gserviceaccount.com`;
export const CONTROLLERS = accountNamed("etcd-controller");
export const BACKUP_FLAGS = {
  backupBucket: "my-etcd-backups",
  backupProject: "my-backup-project",
  backupRegion: "us-east1",
};
export const YOU_ADMINISTER = `roles/storage.admin ${YOU}`;
export const writes = (email: string): string => `roles/storage.objectCreator serviceAccount:${email}`;
/** The value of a setting that is encrypted. */
export const SECRET = { secure: "v1:AAAA" };

const DEV = shippedSettings("dev");

interface SceneBucket {
  project: string;
  description: BucketDescription;
  objects: string[];
}

/**
 * A world as plain data, for tests of `init`'s decisions. It starts with an Owner, an empty project and the supplied dev
 * stack. `init`'s own observer reads it.
 */
export class Scene {
  stack = "dev";
  readsStackFile = true;
  /** The stack file's settings. */
  settings: Record<string, unknown> = { ...DEV };
  provider: Record<string, unknown> = { region: "us-west1" };
  secretsProvider: string | undefined;
  envFile = "";
  otherStacks: Record<string, Partial<StackFiles>> = {};
  checkout: Checkout | undefined;

  /** The number of resources in the stack. Undefined until it has been created. */
  resources: number | undefined;
  /** The backend in which the stack was created. */
  backendUrl: string | undefined;
  /** The backend of `pulumi login`. */
  pulumiLogin: string | undefined;
  clusters: DeployedCluster[] = [];
  login = "you@example.com";
  apis = ["cloudkms", "compute", "iam", "iap", "storage"].map((name) => `${name}.googleapis.com`);
  regions = ["us-west1", "europe-west1"];
  accounts: ServiceAccount[] = [];
  buckets: Record<string, SceneBucket> = {};
  keyRings: string[] = [];
  keys: string[] = [];
  /** By each resource's label. */
  policies: Record<string, Policy> = {};
  orgPolicies: Record<string, OrgPolicy> = {};
  lackedPermissions: string[] = [];
  monitoring = { policies: [] as AlertPolicy[], channels: [] as Channel[], reporting: [] as ClusterLabels[] };
  /** The projects that are in no organisation. */
  standaloneProjects: string[] = [];
  /** The time until which each deleted bucket can be recovered. */
  deletedBuckets: Record<string, Date> = {};
  /** The text of every release's `SHA256SUMS`. */
  checksums = "";
  github: Facts["github"];
  /** Undefined while there is no identity pool. */
  oidcProvider: Provider | undefined;
  /** The look-ups that fail, by a pattern for their command or their name in observer.ts. */
  failures: (readonly [request: RegExp, message: string])[] = [];
  readonly unanswered: string[] = [];

  private readonly otherStates: Record<string, Pick<Scene, "resources" | "backendUrl" | "clusters">> = {};

  /** Changes the stack's file. Undefined removes a line. */
  set(settings: Record<string, unknown>): this {
    const entries = Object.entries({ ...this.settings, ...settings });
    this.settings = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
    return this;
  }

  /** Goes on with another stack of the same checkout. @param settings its file, unless the scene has had it before. */
  switchTo(name: string, settings: Record<string, unknown> = {}): this {
    const { stack, provider, secretsProvider, envFile, resources, backendUrl, clusters } = this;
    const files = { settings: this.settings, provider, secretsProvider, envFile };
    this.otherStacks[stack] = files;
    this.otherStates[stack] = { resources, backendUrl, clusters };
    const fresh = { settings, provider: {}, secretsProvider: undefined, envFile: "" };
    const state = this.otherStates[name] ?? { resources: undefined, backendUrl: undefined, clusters: [] };
    Object.assign(this, { stack: name }, fresh, this.otherStacks[name], state);
    delete this.otherStacks[name];
    return this;
  }

  addBucket(name: string, project = PROJECT, fields: Partial<BucketDescription> = {}): SceneBucket {
    this.buckets[name] = { project, description: { name, location: "US-WEST1", ...fields }, objects: [] };
    this.setPolicy(onBucket(name), {});
    for (const who of ["Owner", "Editor", "Viewer"])
      this.grant(
        onBucket(name),
        `project${who}:${project}`,
        `roles/storage.legacyBucket${who === "Viewer" ? "Reader" : "Owner"}`,
      );
    return this.buckets[name];
  }

  grant(on: IamResource, member: string, role: string): void {
    const { bindings = [] } = this.policies[on.label] ?? {};
    this.setPolicy(on, { bindings: [...bindings, { role, members: [member] }] });
  }

  revoke(on: Pick<IamResource, "label">, member: string, role?: string): void {
    const all = bindingsIn(this.policies[on.label] ?? {}, { countConditional: true });
    const kept = all.filter((one) => one.member !== member || one.role !== (role ?? one.role));
    this.setPolicy(on, { bindings: kept.map((one) => ({ role: one.role, members: [one.member] })) });
  }

  setPolicy({ label }: Pick<IamResource, "label">, policy: Policy): void {
    this.policies[label] = policy;
  }

  /** Each role on the resource, with one of its members. */
  grantsOn({ label }: IamResource): string[] {
    const bindings = bindingsIn(this.policies[label] ?? {}, { countConditional: true });
    return bindings.map(({ role, member }) => `${role} ${member}`).sort();
  }

  describeProject(id: string): Project {
    const parent = this.standaloneProjects.includes(id) ? {} : { parent: { type: "organization" } };
    const projectNumber = id === PROJECT ? "1" : [...Buffer.from(id)].join("");
    return { projectNumber, lifecycleState: "ACTIVE", ...parent };
  }

  readMonitoring(): MonitoringFacts {
    if (this.apis.includes(MONITORING_API)) return this.monitoring;
    throw new Error(
      `Enable it by visiting https://console.developers.google.com/apis/api/${MONITORING_API}/overview?project=1`,
    );
  }

  /** What `init` would know before it decides. With `from`, this writes the stack's file, as `init` does first. */
  async observe(flags: Partial<Flags> = {}): Promise<[Goal, Facts]> {
    const all = { project: PROJECT, stack: this.stack, ...flags };
    const copy = flags.from === undefined ? undefined : this.copy({ ...all, from: flags.from });
    const [local, observer] = [this.local(), observerOf(this)];
    const goal = { ...goalOf(local, all, await observer.searchForStack(local, all), this.checkout), copy };
    const google = {
      credentials: {},
      project: known(this.describeProject(PROJECT)),
      isBillingEnabled: known(true),
      apis: { [PROJECT]: known(this.apis) },
    };
    const login = { account: this.login, accessToken: "", endpoints: {} };
    const access = { pulumiVersion: OLDEST_PULUMI, missingSshPrograms: [], login: known(login), google };
    const facts = await observer.observe(goal, { access, login });
    expect(this.unanswered).toEqual([]);
    return [goal, facts];
  }

  /** @throws Error if `init` would refuse the flags. */
  async plan(flags: Partial<Flags> = {}): Promise<Outcome> {
    return outcomeOf(decide(...(await this.observe(flags))));
  }

  /** Applies a plan's actions. @throws Error if the plan has a problem. */
  async run(flags: Partial<Flags> = {}): Promise<Outcome> {
    const outcome = await this.plan(flags);
    if (!outcome.actions || outcome.problems.length > 0) throw new Error(outcome.problems.join("\n"));
    for (const action of outcome.actions) applyAction(this, action);
    return outcome;
  }

  /** What a `pulumi up` leaves behind: the resources, the controllers' account, their reports and a backup. */
  up(): this {
    const settings = requireValidSettings({
      ...STARTER_SETTINGS,
      ...this.local().settings,
      zones: ["us-west1-a"],
      region: "us-west1",
    });
    const email = settings.serviceAccountEmail || accountNamed(ownAccountId(settings.namePrefix));
    if (!this.accounts.some((one) => one.email === email)) this.accounts.push({ email });
    const watched = settings.alerts
      ? { project: PROJECT, labels: clusterLabels(settings), stack: this.stack }
      : undefined;
    [this.resources, this.clusters] = [64, [{ accounts: [email], watched }]];
    if (watched) this.monitoring.reporting.push(watched.labels);
    const source = prefixed(settings.namePrefix, "controller-0");
    this.buckets[settings.backupBucket]?.objects.push(backupName(new Date(0), source, "3.6.18"));
    return this;
  }

  /** A first `init` and `pulumi up`. */
  async deploy(flags: Partial<Flags> = {}): Promise<this> {
    await this.run(flags);
    return this.up();
  }

  private local(): LocalProject {
    const { stack, readsStackFile, provider, secretsProvider, envFile } = this;
    const lines = Object.entries(readsStackFile ? this.settings : {});
    const files = {
      ...{ readsStackFile, provider, secretsProvider, envFile },
      asksForProtection: String(this.settings.deletionProtection) === "true",
      // A stack's file is read with every scalar as a string.
      settings: Object.fromEntries(
        lines.flatMap(([name, value]) =>
          value === SECRET ? [] : [[name, typeof value === "object" ? value : String(value)]],
        ),
      ),
      encryptedSettings: lines.flatMap(([name, value]) => (value === SECRET ? name : [])),
    };
    const empty = { ...files, settings: {}, provider: {}, secretsProvider: undefined, envFile: "" };
    const others = Object.entries(this.otherStacks).map(([name, other]) => [
      name,
      known({ ...empty, ...other }),
    ]);
    return {
      dir: process.cwd(),
      entryPoint: "index.ts",
      name: "etcd-on-gce",
      stack,
      ...files,
      otherStacks: Object.fromEntries(others),
    };
  }

  private copy(flags: CopyFlags): Copy {
    const textOf = ({ settings = {}, provider = {}, secretsProvider }: Partial<StackFiles> = {}) => {
      const lines = Object.entries({ "etcd-on-gce": settings, gcp: provider }).flatMap(
        ([namespace, values]) =>
          Object.entries(values).map(([name, value]) => [`${namespace}:${name}`, value]),
      );
      return stringify({ secretsprovider: secretsProvider, config: Object.fromEntries(lines) });
    };
    const texts = {
      old: textOf(this.otherStacks[flags.from]),
      own: textOf(this),
      path: `Pulumi.${this.stack}.yaml`,
    };
    const copy = copyOf(this.local(), flags, texts);
    if (copy.file) {
      const config = configIn(copy.file.text);
      [this.settings, this.provider] = [
        { ...inNamespace(config, "etcd-on-gce") },
        { ...inNamespace(config, "gcp") },
      ];
    }
    return copy;
  }
}
