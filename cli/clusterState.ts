import { type ClusterLabels, labelsIn } from "../core/alerts/reports.ts";
import type { Outputs } from "../core/contract/findOutputs.ts";
import {
  COMMAND_TYPE,
  MEMBER_PHASES,
  type MemberPhase,
  parseCommandName,
  parsePhase,
} from "../core/controller/phases.ts";
import { DEFAULT_BACKUP_INTERVAL_MINUTES } from "../core/etcd/backup.ts";
import { at } from "../core/json.ts";
import { clusterOutputs, type StateResource } from "../core/stackExport.ts";

/** What to do when the state is missing or empty. Advising only `pulumi up` would overwrite Pulumi's last backup of it. */
export const IF_THE_CLUSTER_EXISTS =
  "If the cluster exists, do not run `pulumi stack init` or `pulumi up`. Check that you are logged in to the right backend, " +
  "or recover the state: docs/operate/disasters.md#recover-the-state";

export const VM_NOT_IN_STATE_GUIDE = "docs/operate/troubleshooting.md#a-resource-is-missing-from-the-state";

/** Follows the advice to run `pulumi up`, which cannot adopt a VM, or any other resource, that the state lacks. */
export const IF_A_RESOURCE_EXISTS = `If that fails with error 409 because a disk, a VM or another resource already exists, see ${VM_NOT_IN_STATE_GUIDE}`;

export const NO_CONTROLLERS = `the stack's state has no controllers. For a new cluster, run \`pulumi up\` first.\n${IF_THE_CLUSTER_EXISTS}`;

/** What the stack's state knows about one controller. After a failed `up` or a refresh, any part can be missing. */
export interface ControllerState {
  /** Such as `controller-0`, with the cluster's `namePrefix`. */
  readonly name: string;
  readonly index: number;
  /** Its internal address, or an empty string. */
  readonly ip: string;
  readonly vm: StateResource | undefined;
  /** The Commands that have succeeded for it. */
  readonly phases: Readonly<Partial<Record<MemberPhase, StateResource>>>;
}

/** What the stack's state knows about the cluster. */
export interface ClusterState {
  /** The outputs of the last `up` that succeeded. Empty if none has. */
  readonly outputs: Outputs;
  /** In the order of their indexes, including those whose VM a refresh has removed from the state. */
  readonly controllers: readonly ControllerState[];
  /** The Command of the last phase. */
  readonly membership: StateResource | undefined;
  /** The etcd release that the controllers were last given, or an empty string. */
  readonly version: string;
  /** The bucket that any of the controllers backs up to, or an empty string. */
  readonly backupBucket: string;
  /** How often it is backed up. If an `up` has changed this on only some controllers, it is the longer interval. */
  readonly backupIntervalMinutes: number;
  /** The labels of its reports to Cloud Monitoring. Undefined unless an `up` has turned them on for every member. */
  readonly reportsAs: ClusterLabels | undefined;
  /** The service accounts of the VMs. */
  readonly serviceAccounts: readonly string[];
}

/**
 * Finds the cluster in a stack's resources. It never throws, and works on whatever a failed `pulumi up` has left, which
 * is when the commands are needed most.
 */
export function clusterIn(state: readonly StateResource[]): ClusterState {
  const outputs = clusterOutputs(state);
  const lastSetting = (name: string) => textAt(outputs, "settings", name);
  const vms = state.filter(
    ({ type, name }) => type === "gcp:compute:Instance" && indexOf(name) !== undefined,
  );
  const commands = state
    .filter(({ type }) => type === COMMAND_TYPE)
    .map((resource) => ({ resource, ...parseCommandName(resource.name) }));
  const converged = commands.flatMap(({ phase, resource }) =>
    phase === "converge" ? convergeInputs(resource) : [],
  );
  const intervals = converged.map(({ interval }) => Number(interval ?? DEFAULT_BACKUP_INTERVAL_MINUTES));
  const addresses = new Map([
    ...converged.flatMap(({ members }) => addressesIn(members ?? "")),
    ...vms.map((vm) => [vm.name, textAt(vm.outputs, "networkInterfaces", "0", "networkIp")] as const),
  ]);
  const controllers = [...addresses].map(([name, ip]): ControllerState => {
    const index = indexOf(name) ?? 0;
    const commandOf = (phase: MemberPhase) =>
      commands.find((each) => each.phase === phase && each.index === index);
    const phases = Object.fromEntries(
      MEMBER_PHASES.flatMap((phase) => (commandOf(phase) ? [[phase, commandOf(phase)?.resource]] : [])),
    );
    return { name, index, ip, vm: vms.find((vm) => vm.name === name), phases };
  });
  return {
    outputs,
    controllers: controllers.sort((a, b) => a.index - b.index),
    membership: commands.find(({ phase }) => phase === "membership")?.resource,
    version: converged[0]?.version ?? lastSetting("etcdVersion"),
    backupBucket:
      converged.find(({ bucket }) => bucket)?.bucket ??
      (converged.length === 0 ? lastSetting("backupBucket") : ""),
    backupIntervalMinutes: intervals.length > 0 ? Math.max(...intervals) : DEFAULT_BACKUP_INTERVAL_MINUTES,
    reportsAs: converged.every(({ reports }) => reports) ? labelsIn(converged[0]?.reports) : undefined,
    serviceAccounts: serviceAccountsIn(state, vms),
  };
}

function indexOf(controller: string): number | undefined {
  const [, index] = /^(?:.*-)?controller-(\d+)$/.exec(controller) ?? [];
  return index === undefined ? undefined : Number(index);
}

function convergeInputs({ inputs }: StateResource) {
  return parsePhase("converge", String(inputs.create)) ?? [];
}

/** Reads etcd's `--initial-cluster`. */
function addressesIn(members: string): (readonly [name: string, ip: string])[] {
  return [...members.matchAll(/([^,=]+)=https:\/\/([^:,]+)/g)].map(([, name = "", ip = ""]) => [name, ip]);
}

/** The cluster's own account is included even while no VM uses it, as on a new stack. */
function serviceAccountsIn(state: readonly StateResource[], vms: readonly StateResource[]): string[] {
  const cluster = state.find(({ type }) => type === "etcd-on-gce:index:EtcdCluster")?.name ?? "";
  const own = state.find(({ name }) => name === `${cluster}-service-account`);
  const emails = [
    ...vms.map((vm) => textAt(vm.outputs, "serviceAccount", "email")),
    textAt(own?.outputs, "email"),
  ];
  return [...new Set(emails)].filter(Boolean);
}

function textAt(value: unknown, ...path: string[]): string {
  const found = at(value, ...path);
  return typeof found === "string" ? found : "";
}
