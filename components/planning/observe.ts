import { getDisk } from "@pulumi/gcp/compute/getDisk.js";
import { getInstance } from "@pulumi/gcp/compute/getInstance.js";
import { getNetwork } from "@pulumi/gcp/compute/getNetwork.js";
import { getSubnetwork } from "@pulumi/gcp/compute/getSubnetwork.js";
import { getZones } from "@pulumi/gcp/compute/getZones.js";
import { getClientConfig } from "@pulumi/gcp/organizations/getClientConfig.js";
import * as pulumi from "@pulumi/pulumi";
import { fingerprintOn } from "../../core/compatibility.ts";
import { loginUserOf } from "../../core/controller/login.ts";
import { HOST_KEY_METADATA } from "../../core/controller/startupScript.ts";
import { controllersOf, prefixed } from "../../core/etcd/topology.ts";
import { DISK_SOURCES } from "../../core/plan/dataDisks.ts";
import { GENERATION_LABEL, generationOfDisk } from "../../core/plan/generation.ts";
import { type LastRun, lastRunOf, READ_OUTPUTS } from "../../core/plan/lastRun.ts";
import type { Observed, ObservedController } from "../../core/plan/observed.ts";
import { type HardwareProperties, hardwareOf } from "../../core/plan/vmHardware.ts";
import { dataDiskName, STACK_LABEL } from "../../core/plan/vmShape.ts";
import type { Settings } from "../../core/settings/index.ts";
import { relativeLink } from "../../core/settings/kinds.ts";
import { partlyKnown } from "../engine/partlyKnown.ts";
import { explicitProvider, providerRegion } from "../engine/providerSettings.ts";
import { ownStack, ownStackLabel } from "../engine/stackName.ts";
import { findClusterExports } from "../outputs/declaredClusters.ts";
import { ownNetworkDescription } from "../resources/network.ts";
import { API_DISABLED, lookUpSettings } from "./settingLookups.ts";

const RUNNING_STATUSES = ["RUNNING", "PROVISIONING", "STAGING", "REPAIRING"];

/** Reads the current state of the cluster from the stack's last outputs and from Google Cloud. */
export async function observe(
  settings: Settings,
  component: pulumi.Resource,
  name: string,
  dependenciesExist: boolean,
): Promise<Observed> {
  const last = await lastRun(component, name, settings.namePrefix);
  const controllers = controllersOf(settings);
  let regionZones: Promise<string[]> | undefined;
  const allZones = () => (regionZones ??= zonesOf(last?.settings.region ?? settings.region, component));
  // Before the first `up`, the program may still have to create the project or enable its APIs, and then nothing can
  // exist. Any other failure proves nothing: a stack without outputs may have a running cluster.
  const provesAbsence = (error: Error) => !last && (!dependenciesExist || API_DISABLED.test(error.message));
  const orFallback = <T>(found: Promise<T>, otherwise: T) =>
    found.catch((error: Error) => (provesAbsence(error) ? otherwise : Promise.reject(error)));
  const [found, lookups, isNetworkTaken, client, leaving, subnetRange] = await Promise.all([
    Promise.all(
      controllers.map(({ name, zone }) =>
        orFallback(findController(name, last?.disks[name]?.zone ?? zone, allZones, component), {}),
      ),
    ),
    lookUpSettings(settings, { isFirstRun: !last, dependenciesExist }, component),
    last || settings.subnetwork
      ? false
      : orFallback(isForeignNetwork(prefixed(settings.namePrefix, settings.networkName), component), false),
    last && getClientConfig({ parent: component }),
    Promise.all(
      Object.entries(last?.disks ?? {})
        .filter(([name]) => !controllers.some((controller) => controller.name === name))
        .map(async ([name, { zone }]) => [name, await lookUpController(name, zone, component)] as const),
    ),
    settings.subnetwork ? undefined : rangeOfSubnet(last?.outputs?.subnetSelfLink, component),
  ]);
  const disks = [...found, ...leaving.map(([, one]) => one)].map(({ disk }: ObservedController) => disk);
  return {
    last,
    controllers: Object.fromEntries(
      controllers.map(({ name }, index) => [name, found[index] as ObservedController]),
    ),
    leaving: Object.fromEntries(leaving),
    diskGenerations: disks.flatMap((disk) => (disk ? [generationOfDisk(disk, last)] : [])),
    ...lookups,
    isNetworkTaken,
    subnetRange,
    project: client?.project,
    providerRegion: await providerRegion(component),
    stack: pulumi.getStack(),
    hasExplicitProvider: explicitProvider(component) !== undefined,
  };
}

async function lastRun(
  component: pulumi.Resource,
  name: string,
  namePrefix: string,
): Promise<LastRun | undefined> {
  const stack = new pulumi.StackReference(prefixed(namePrefix, "self"), { name: ownStack() });
  // A run with `--target` can store any output as unknown, even one of the program's own. That must not hide the others.
  const own = findClusterExports(name, namePrefix, (await partlyKnown(stack.outputs)) ?? {});
  // Keep only what the plan reads: the other outputs include private keys.
  const outputs = Object.fromEntries(
    READ_OUTPUTS.map((output) => [output, pulumi.containsUnknowns(own[output]) ? undefined : own[output]]),
  );
  if (outputs.settings || !outputs.subnetSelfLink) return lastRunOf(outputs);
  const selfLink = outputs.subnetSelfLink as string;
  const subnet = await unlessNotFound(() => getSubnetwork({ selfLink }, { parent: component }));
  return lastRunOf(outputs, subnet?.ipCidrRange);
}

/** The range is only needed for a warning, and a preview's account may lack the permission, so errors are ignored. */
async function rangeOfSubnet(selfLink: unknown, parent: pulumi.Resource): Promise<string | undefined> {
  if (typeof selfLink !== "string") return undefined;
  const subnet = await getSubnetwork({ selfLink }, { parent }).catch(() => undefined);
  return subnet?.ipCidrRange;
}

/** Whether a network with this name exists and was not created by this stack. */
async function isForeignNetwork(name: string, parent: pulumi.Resource): Promise<boolean> {
  const network = await unlessNotFound(() => getNetwork({ name }, { parent }));
  return network !== undefined && network.description !== ownNetworkDescription();
}

/**
 * Finds a controller in its expected zone, or else wherever the region has its data disk. A run that recorded no outputs
 * may have put it in any zone, and Pulumi would delete a disk that the plan has not seen.
 */
async function findController(
  name: string,
  expectedZone: string,
  allZones: () => Promise<string[]>,
  parent: pulumi.Resource,
): Promise<ObservedController> {
  const found = await lookUpController(name, expectedZone, parent);
  if (found.vm || found.disk) return found;
  const others = (await allZones()).filter((zone) => zone !== expectedZone);
  const disk = (await Promise.all(others.map((zone) => lookUpDisk(name, zone, parent)))).find(Boolean);
  return disk ? { vm: await lookUpVm(name, disk.zone, parent), disk } : found;
}

/** Leaves out special zones such as `us-central1-ai1a`, which the settings cannot name. */
async function zonesOf(region: string, parent: pulumi.Resource): Promise<string[]> {
  // A preview returns an empty object if the provider has not been created yet.
  const { names = [] } = await getZones({ region }, { parent });
  return names.filter((zone) => /-[a-z]$/.test(zone));
}

/** Looks up a controller's VM and data disk in Google Cloud. */
export async function lookUpController(
  name: string,
  zone: string,
  parent: pulumi.Resource,
): Promise<ObservedController> {
  const [vm, disk] = await Promise.all([lookUpVm(name, zone, parent), lookUpDisk(name, zone, parent)]);
  return { vm, disk };
}

/** Looks up a VM in Google Cloud. Returns undefined if it does not exist. */
export async function lookUpVm(
  name: string,
  zone: string,
  parent: pulumi.Resource,
): Promise<ObservedController["vm"]> {
  const vm = await unlessNotFound(() => getInstance({ name, zone }, { parent }));
  if (!vm) return undefined;
  const [nic] = vm.networkInterfaces ?? [];
  const bootDisk = vm.bootDisks?.[0]?.initializeParams?.[0];
  return {
    isStopped: !RUNNING_STATUSES.includes(vm.currentStatus ?? "RUNNING"),
    isSuspended: /^SUSPEND/.test(vm.currentStatus ?? ""),
    instanceId: vm.instanceId,
    project: vm.project ?? "",
    zone,
    hardware: hardwareOf({
      machineType: vm.machineType,
      serviceAccount: vm.serviceAccounts && (vm.serviceAccounts[0] ?? {}),
      shieldedInstanceConfig: vm.shieldedInstanceConfigs?.[0],
      minCpuPlatform: vm.minCpuPlatform,
      enableDisplay: vm.enableDisplay,
      // The provider's schema declares this field, but its lookup leaves it empty, so drift in it is not predicted.
      advancedMachineFeatures: vm.advancedMachineFeatures?.[0],
      bootDiskSizeGb: bootDisk?.size,
    } satisfies Record<keyof HardwareProperties, unknown>),
    image: bootDisk?.image && relativeLink(bootDisk.image),
    isProtected: vm.deletionProtection === true,
    fingerprint: fingerprintOn(vm),
    labels: vm.labels,
    isOfAnotherStack: (vm.labels?.[STACK_LABEL] ?? ownStackLabel()) !== ownStackLabel(),
    network: lastSegment(nic?.network),
    subnet: lastSegment(nic?.subnetwork),
    externalIp: nic?.accessConfigs?.[0]?.natIp,
    loginUser: loginUserOf(vm.metadata),
    hostKey: vm.metadata?.[HOST_KEY_METADATA],
  };
}

/** Returns the resource name at the end of a self link. */
const lastSegment = (link: string | undefined) => link?.split("/").at(-1);

async function lookUpDisk(
  controller: string,
  zone: string,
  parent: pulumi.Resource,
): Promise<ObservedController["disk"]> {
  const disk = await unlessNotFound(() => getDisk({ name: dataDiskName(controller), zone }, { parent }));
  if (!disk) return undefined;
  const { type, size: sizeGb, diskEncryptionKeys, creationTimestamp: createdAt } = disk;
  // Google appends the key version, which is not part of the setting.
  const kmsKey = (diskEncryptionKeys[0]?.kmsKeySelfLink ?? "").replace(/\/cryptoKeyVersions\/.*/, "");
  const isCopy = DISK_SOURCES.some((source) => disk[source]);
  return {
    zone,
    type,
    sizeGb,
    kmsKey,
    createdAt,
    isCopy,
    labels: disk.labels,
    generation: Number(disk.labels?.[GENERATION_LABEL]) || 0,
  };
}

/** Returns undefined for "not found". Any other error fails the run, so that it is never mistaken for absence. */
async function unlessNotFound<T extends object>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    const found = await ask();
    // A preview returns an empty object if the provider has not been created yet.
    return Object.keys(found).length > 0 ? found : undefined;
  } catch (error) {
    if (/ not found$/m.test(String(error))) return undefined;
    throw error;
  }
}
