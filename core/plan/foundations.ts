import { containsRange, parseCidr } from "../cidr.ts";
import { UNRECORDED_DEFAULTS } from "../compatibility.ts";
import { caName } from "../etcd/ownCa.ts";
import { controllerAddress, prefixed } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import type { LastRun } from "./lastRun.ts";
import { listed } from "./messages.ts";
import type { Observed, ObservedVm } from "./observed.ts";

const IMMUTABLE_SETTINGS = ["namePrefix", "region", "networkName", "subnetName", "subnetwork"] as const;

/** Refuses changes that would make Pulumi replace the network or the subnet, and with it every VM at once. */
export function immutableSettingsProblem(last: LastRun, settings: Settings): string {
  const before = { ...UNRECORDED_DEFAULTS, ...last.settings };
  const lines = [
    ...IMMUTABLE_SETTINGS.flatMap((name) => {
      const was = before[name];
      return was === undefined || was === settings[name] ? [] : [line(name, settings[name], was)];
    }),
    ...rangeProblem(last, settings.subnetCidr),
  ];
  return listed(
    "a cluster cannot change its region or network: this change would replace all its VMs at once. Nothing was touched:",
    lines,
    "For another region or network, create a new stack and restore a snapshot there: docs/operate/restore.md#restore-to-another-stack-or-an-older-version",
  );
}

/**
 * Refuses a change of project. The provider would leave the resources in the old project, while every lookup went to
 * the new one and found nothing.
 */
export function projectProblem({ last, project }: Observed): string {
  // A project number cannot be compared with the ID in a link.
  if (!project || !last?.project || project === last.project || /^\d+$/.test(project)) return "";
  return (
    `gcp:project: got ${JSON.stringify(project)}, but the cluster is in ${last.project}, and cannot be moved; set it back to ${last.project}. ` +
    "For another project, create a new stack and restore a backup there: docs/operate/restore.md#restore-to-another-stack-or-an-older-version"
  );
}

/** A subnet can grow in place, as long as the controllers keep their addresses. */
function rangeProblem({ settings: { subnetCidr: was }, addresses }: LastRun, now: string): string[] {
  const [firstAddress] = addresses;
  const moves = firstAddress !== undefined && controllerAddress(now, 0) !== firstAddress;
  const shrinks = (parseCidr(now)?.prefixLength ?? 0) > (parseCidr(was ?? "")?.prefixLength ?? 32);
  if (!moves && !shrinks) return [];
  return [line("subnetCidr", now, was ?? `the range whose tenth address is ${firstAddress}`)];
}

function line(name: string, now: string, was: string): string {
  return `${name}: got ${JSON.stringify(now)}; ${was ? `set it back to ${was}` : "remove it"}`;
}

const isOwn = (vm: ObservedVm | undefined) => !!vm?.fingerprint && !vm.isOfAnotherStack;

/** Refuses settings that name a different network from the one in which a failed first `up` left VMs. */
export function leftoverProblem({ controllers }: Observed, settings: Settings): string {
  const [networkName, subnetName] = [settings.networkName, settings.subnetName].map((name) =>
    prefixed(settings.namePrefix, name),
  );
  const other = Object.entries(controllers).find(
    ([, { vm }]) => isOwn(vm) && vm?.network && (vm.network !== networkName || vm.subnet !== subnetName),
  );
  if (!other || settings.subnetwork) return "";
  const [name, { vm }] = other;
  return (
    `networkName, subnetName: got ${JSON.stringify(networkName)} and ${JSON.stringify(subnetName)}, but ${name} is in ` +
    `${vm?.network} and ${vm?.subnet}; set them back. For a second cluster, set namePrefix. To delete this one with its data, run \`pulumi destroy\``
  );
}

/** Refuses a new cluster whose names are already in use in the project, for example after Kubernetes The Hard Way. */
export function nameConflictProblem(
  { isNetworkTaken, controllers }: Observed,
  { namePrefix, networkName }: Settings,
): string {
  const vms = Object.entries(controllers).flatMap(([name, { vm }]) => (vm && !isOwn(vm) ? [name] : []));
  // A network of format f9972ad has no description even if it is this stack's own, so check the VMs.
  const hasOwn = Object.values(controllers).some(({ vm }) => isOwn(vm));
  const taken = [
    ...(isNetworkTaken && !hasOwn ? [`the network ${prefixed(namePrefix, networkName)}`] : []),
    ...vms.map((name) => `the VM ${name}`),
  ];
  return listed(
    "these resources already exist in the project, and do not belong to this stack:",
    taken,
    "To keep them, set namePrefix, which gives this cluster different names. If neither they nor their data are needed, delete them (with `pulumi destroy`, if a first run of this stack created them).",
  );
}

/**
 * Describes a subnet that is wider than the settings say, with the fix. A subnet cannot shrink, so after a refresh
 * Pulumi would want to replace it.
 */
export function widenedSubnetProblem({ subnetRange }: Observed, { subnetCidr }: Settings): string {
  if (!subnetRange || subnetRange === subnetCidr || !containsRange(subnetRange, subnetCidr)) return "";
  const got = `subnetCidr: got ${JSON.stringify(subnetCidr)}, but the subnet is now ${subnetRange}, and cannot shrink`;
  if (controllerAddress(subnetRange, 0) === controllerAddress(subnetCidr, 0))
    return `${got}; set subnetCidr to ${subnetRange}, and run \`pulumi up --refresh\``;
  return (
    `${got}. Setting that range would move the controllers' addresses, so this stack can no longer be refreshed or restored. ` +
    "Create a new stack and restore a backup there: docs/operate/restore.md#restore-to-another-stack-or-an-older-version"
  );
}

/**
 * The refusal for a network or subnet that Pulumi wants to recreate, although the settings have not changed it.
 *
 * @param knownCause why Pulumi wants that, with the fix. Empty if the plan has found no cause.
 */
export function replacedNetworkProblem(what: string, knownCause: string): string {
  const fix =
    knownCause ||
    "Leave it out of --replace, and undo any transform that changes it. If it is tainted, run `pulumi state untaint`. " +
      (what === "subnet"
        ? "If its range was widened outside Pulumi, set subnetCidr to the new range. "
        : "") +
      "For another network, create a new stack and restore a backup there: docs/operate/restore.md#restore-to-another-stack-or-an-older-version";
  return `Pulumi would replace the cluster's ${what}, which takes down every VM at once. ${fix}`;
}

/** The refusal for a new key in place of the one that signed the members' certificates. */
export function replacedCaProblem(generation: number): string {
  return (
    `Pulumi would generate a new key for ${caName(generation)}, the CA that signed the members' certificates, and no member would trust it. ` +
    "Leave the key out of --replace, or run `pulumi state untaint` if it is tainted, and rotate the CA instead. If the key is no longer in the state, the CA is gone: go back to " +
    "an older state, or move to a new CA with `restore controller-N`: docs/operate/certificates.md#if-the-ca-is-lost"
  );
}
