import type { AlertPolicy, Channel } from "../../../../cli/alerts/monitoringApi.ts";
import { bindingsIn, type Policy } from "../../../../cli/iamPolicy.ts";
import { projectsWithAccounts, situationOf } from "../../../../cli/init/decide/answers/situation.ts";
import { stackStatusOf } from "../../../../cli/init/decide/answers/stackStatus.ts";
import { backupBucketUses } from "../../../../cli/init/decide/backups/bucket.ts";
import { bucketToVet } from "../../../../cli/init/decide/backups/choice.ts";
import { bucketWithEarlierBackups } from "../../../../cli/init/decide/backups/ownership.ts";
import { decide, draftOf } from "../../../../cli/init/decide/plan.ts";
import type {
  BackupBucketFacts,
  Bucket,
  BucketDescription,
  DeployedCluster,
  Facts,
  ServiceAccount,
} from "../../../../cli/init/facts/facts.ts";
import { sharedBucketToSearch } from "../../../../cli/init/goal/backend.ts";
import type { BackupGoal } from "../../../../cli/init/goal/backups.ts";
import { type Flags, type Goal, goalOf } from "../../../../cli/init/goal/goal.ts";
import type { Checkout, LocalProject, StackFiles } from "../../../../cli/init/goal/localProject.ts";
import { furtherTests, permissionTests, policiesNeeded } from "../../../../cli/init/observe/iamQuestions.ts";
import { OLDEST_PULUMI } from "../../../../cli/preflight/access.ts";
import { absent, type ByName, type Fact, known } from "../../../../cli/preflight/fact.ts";
import { type IamResource, onBucket, onKey } from "../../../../cli/preflight/iam.ts";
import type { PermissionTest } from "../../../../cli/preflight/permissions.ts";
import type { OrgPolicy, Use } from "../../../../cli/preflight/policies.ts";
import { MONITORING_API } from "../../../../cli/preflight/project.ts";
import { requireValidSettings, STARTER_SETTINGS } from "../../../../cli/preflight/stackFile.ts";
import { type ClusterLabels, clusterLabels } from "../../../../core/alerts/reports.ts";
import { backupName } from "../../../../core/etcd/backup.ts";
import { prefixed } from "../../../../core/etcd/topology.ts";
import { ownAccountId } from "../../../../core/plan/vmShape.ts";
import { shippedSettings } from "../../../stacks/index.ts";
import { applyAction } from "./effects.ts";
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
const ACTIVE = { projectNumber: "1", lifecycleState: "ACTIVE", parent: { type: "organization" } };

interface SceneBucket {
  project: string;
  description: BucketDescription;
  objects: string[];
}

/**
 * A world as plain data, for tests of `init`'s decisions. It starts with an Owner, an empty project and the supplied dev
 * stack. A decision gets only the accounts, policies and permissions that `observe` would have asked for.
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
  /** The backend in which the stack was created. If undefined, it is found wherever `init` looks. */
  backendUrl: string | undefined;
  clusters: DeployedCluster[] = [];
  login = "you@example.com";
  apis = ["cloudkms", "compute", "iam", "iap", "storage"].map((name) => `${name}.googleapis.com`);
  accounts: ServiceAccount[] = [];
  buckets: Record<string, SceneBucket> = {};
  keys: string[] = [];
  /** By each resource's label. */
  policies: ByName<Policy> = {};
  orgPolicies: Record<string, OrgPolicy> = {};
  lackedPermissions: string[] = [];
  monitoring = { policies: [] as AlertPolicy[], channels: [] as Channel[], reporting: [] as ClusterLabels[] };
  /** These replace the facts that the fields above imply. */
  facts: { -readonly [Name in keyof Facts]?: Facts[Name] } = {};
  backupBucketFacts: Partial<BackupBucketFacts> = {};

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
    const { bindings = [] } = this.policies[on.label]?.value ?? {};
    this.setPolicy(on, { bindings: [...bindings, { role, members: [member] }] });
  }

  setPolicy({ label }: IamResource, policy: Policy): void {
    this.policies = { ...this.policies, [label]: known(policy) };
  }

  /** Each role on the resource, with one of its members. */
  grantsOn({ label }: IamResource): string[] {
    const bindings = bindingsIn(this.policies[label]?.value ?? {}, { countConditional: true });
    return bindings.map(({ role, member }) => `${role} ${member}`).sort();
  }

  /** @throws Error if `init` would refuse the flags. */
  plan(flags: Partial<Flags> = {}): Outcome {
    const [local, all] = [this.local(), { project: PROJECT, ...flags }];
    const searched = sharedBucketToSearch(local, all);
    const inSharedBucket = searched ? (this.facts.stack ?? this.stackIn(searched)) : undefined;
    const goal = goalOf(local, all, { inSharedBucket }, this.checkout);
    return outcomeOf(decide(goal, this.observe(goal)));
  }

  /** Applies a plan's actions. @throws Error if the plan has a problem. */
  run(flags: Partial<Flags> = {}): Outcome {
    const outcome = this.plan(flags);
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
  deploy(flags: Partial<Flags> = {}): this {
    this.run(flags);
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
      dir: "/fork",
      entryPoint: "index.ts",
      name: "etcd-on-gce",
      stack,
      ...files,
      otherStacks: Object.fromEntries(others),
    };
  }

  private observe(goal: Goal): Facts {
    const first = { ...this.firstFacts(goal), ...this.facts };
    const status = stackStatusOf(goal, first.stack);
    const named = bucketToVet(goal, status);
    const accounts = projectsWithAccounts(goal, status).map((id) => [id, first.accounts[id] ?? known([])]);
    const second = {
      ...first,
      accounts: Object.fromEntries(accounts),
      policies: this.policiesOf(named ? [onBucket(named)] : []),
    };

    const { bucket } = situationOf(goal, second).backupChoice;
    const situation = situationOf(goal, { ...second, backupBucket: bucket && this.backupBucket(bucket) });
    const listed = bucketWithEarlierBackups(situation);
    const third = {
      ...situation.facts,
      policies: { ...second.policies, ...this.policiesOf(policiesNeeded(situation)) },
      permissions: this.permissionsOf(permissionTests(situation)),
      storedBackups: listed
        ? (this.facts.storedBackups ??
          known(this.buckets[listed]?.objects.map((name) => `gs://${listed}/${name}`) ?? []))
        : undefined,
      orgPolicies: bucket ? { [bucket.project]: this.orgPoliciesFor(backupBucketUses(bucket)) } : {},
    };
    const { needs, uses } = draftOf(situationOf(goal, third));
    return {
      ...third,
      permissions: { ...third.permissions, ...this.permissionsOf(furtherTests(situation, needs)) },
      orgPolicies: {
        ...third.orgPolicies,
        [PROJECT]: this.orgPoliciesFor([...uses, ...(bucket ? backupBucketUses(bucket) : [])]),
      },
    };
  }

  private firstFacts({ backend, settings }: Goal): Facts {
    const { bucket = "", key = "" } = "bucket" in backend ? backend : {};
    const zones = ["a", "b", "c"].map((letter) => `${settings.region}-${letter}`);
    const machineTypes = zones.map((zone) => ({ name: settings.machineType, zone, guestCpus: 2 }));
    const google = {
      credentials: {},
      project: known(ACTIVE),
      isBillingEnabled: known(true),
      apis: { [PROJECT]: known(this.apis) },
    };
    return {
      access: {
        pulumiVersion: OLDEST_PULUMI,
        missingSshPrograms: [],
        login: known({ account: this.login }),
        google,
      },
      shell: { isInProject: true, hasStackEnvironment: false },
      stack: this.stackIn(bucket),
      stateBucket: this.bucket(bucket, PROJECT),
      key: this.keys.includes(key) ? known({ primary: { state: "ENABLED" } }) : absent(),
      capacity: {
        regions: known({
          names: [settings.region],
          own: { name: settings.region, zones, quotas: [], machineTypes },
        }),
        projectQuotas: known([]),
      },
      clusters: known(this.clusters),
      monitoring: this.apis.includes(MONITORING_API) ? known(this.monitoring) : absent(),
      accounts: { [PROJECT]: known(this.accounts) },
      ...{ policies: {}, permissions: {}, orgPolicies: {} },
    };
  }

  private stackIn(bucket: string): Facts["stack"] {
    const { resources, backendUrl = `gs://${bucket}` } = this;
    return resources === undefined || backendUrl !== `gs://${bucket}` ? absent() : known({ resources });
  }

  private bucket(name: string, project: string): Fact<Bucket> {
    const found = this.buckets[name];
    if (!found) return absent();
    return known({
      owner: found.project === project ? "this project" : "another project",
      description: found.description,
    });
  }

  private backupBucket({ bucket, project }: BackupGoal): BackupBucketFacts {
    const [first] = this.buckets[bucket]?.objects ?? [];
    return {
      project: known(ACTIVE),
      bucket: this.bucket(bucket, project),
      firstObject: first ? known(first) : absent(),
      isBillingEnabled: known(true),
      recoverableUntil: absent(),
      ...this.backupBucketFacts,
    };
  }

  private policiesOf(resources: readonly IamResource[]): ByName<Policy> {
    const exists = ({ api, label }: IamResource) =>
      ({
        iam: this.accounts.some(({ email }) => email === label),
        storage: false,
        cloudkms: this.keys.some((key) => onKey(key).label === label),
      })[api as string] ?? true;
    return Object.fromEntries(
      resources.map((on) => [on.label, this.policies[on.label] ?? (exists(on) ? known({}) : absent())]),
    );
  }

  /** An Owner has every permission, except those to use a key or to impersonate an account, which take a grant. */
  private permissionsOf(tests: readonly PermissionTest[]): ByName<string[]> {
    const has = (on: IamResource, permission: string) =>
      !this.lackedPermissions.includes(permission) &&
      (!/useTo|getAccessToken/.test(permission) ||
        this.grantsOn(on).some((grant) => grant.endsWith(`:${this.login}`)));
    const byLabel = [...Map.groupBy(tests, ({ on }) => on.label)].map(([label, group]) => [
      label,
      known(group.flatMap(({ on, permissions }) => permissions.filter((permission) => has(on, permission)))),
    ]);
    return Object.fromEntries(byLabel);
  }

  private orgPoliciesFor(uses: readonly Use[]): ByName<OrgPolicy> {
    return Object.fromEntries(
      uses.map(({ constraint }) => [
        constraint,
        this.facts.orgPolicies?.[PROJECT]?.[constraint] ?? known(this.orgPolicies[constraint] ?? {}),
      ]),
    );
  }
}
