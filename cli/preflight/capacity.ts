import { basename } from "node:path";
import type { Settings } from "../../core/settings/index.ts";
import { seriesName, seriesOf } from "../../core/settings/machineSeries.ts";
import { asWarning, type CheckResult, callFailed, notChecked, ok, problem, warning } from "./checkResult.ts";
import type { Fact } from "./fact.ts";

const ZONES_WANTED = 3;

export interface Quota {
  readonly metric: string;
  readonly limit: number;
  readonly usage: number;
}

export interface MachineType {
  readonly name: string;
  readonly zone: string;
  readonly guestCpus: number;
}

/** A region as this project sees it. */
export interface Region {
  readonly name: string;
  readonly zones: readonly string[];
  readonly quotas: readonly Quota[];
  readonly machineTypes: readonly MachineType[];
}

export interface CapacityFacts {
  /** The names of all regions, and the cluster's own if it is among them. */
  readonly regions: Fact<{ readonly names: readonly string[]; readonly own?: Region }>;
  readonly projectQuotas: Fact<readonly Quota[]>;
}

/** A cluster that is yet to be created. */
interface NewCluster {
  readonly projectId: string;
  readonly settings: Settings;
  /** The zones that the user has set. Without them, {@link checkCapacity} chooses some. */
  readonly zones: readonly string[] | undefined;
  /** Every machine type that the VMs will have. */
  readonly machineTypes: readonly string[];
  /** Whether the settings are only assumed. Unsuitable zones are then a warning. */
  readonly isGuess?: boolean;
}

/** Checks the region, its zones and the quotas. */
export function checkCapacity(
  cluster: NewCluster,
  { regions, projectQuotas }: CapacityFacts,
): { results: CheckResult[]; zones?: readonly string[] | undefined } {
  if (regions.state !== "known") return { results: [callFailed("Zones and quotas", regions.reason)] };
  const { names, own: region } = regions.value;
  if (!region) {
    const fix = `pass --region with one of ${names.join(", ")}`;
    return { results: [problem("Region", `there is no region ${cluster.settings.region}`, fix)] };
  }
  const { result, zones } = chooseZones(region, cluster.machineTypes, cluster.zones);
  const quotas =
    projectQuotas.state === "known"
      ? checkQuotas(cluster, region, projectQuotas.value)
      : [callFailed("Quotas", projectQuotas.reason)];
  return { results: [cluster.isGuess ? asWarning(result) : result, ...quotas], zones };
}

/**
 * Chooses zones that offer all of the machine types, or checks the zones that the user has set.
 *
 * @returns no zones if there is a problem.
 */
export function chooseZones(
  region: Region,
  machineTypes: readonly string[],
  chosen: readonly string[] | undefined,
): { result: CheckResult; zones?: readonly string[] } {
  const usable = region.zones.filter((zone) => machineTypes.every((type) => offers(region, zone, type)));
  const types = machineTypes.join(" and ");
  if (usable.length === 0)
    return {
      result: problem("Zones", `no zone of ${region.name} offers ${types}`, "set another machineType"),
    };
  const unusable = chosen?.filter((zone) => !usable.includes(zone)) ?? [];
  if (unusable.length > 0) {
    const detail = `${types} is not offered in ${unusable.join(", ")}`;
    return { result: problem("Zones", detail, `set zones to some of ${usable.join(", ")}`) };
  }
  if (!chosen && usable.length < ZONES_WANTED) {
    const detail = `only ${usable.join(" and ")} offer ${types}, so one zone's outage could stop the cluster`;
    const fix = `choose another region or machineType, or accept that by setting zones to ${usable.join(",")}`;
    return { result: problem("Zones", detail, fix) };
  }
  const zones = chosen ?? usable.slice(0, ZONES_WANTED);
  return { result: ok("Zones", zones.join(", ")), zones };
}

/**
 * Compares what a new cluster needs with what is left of the region's and the project's quotas. A shortage is only a
 * warning, because Google may count a machine series against another quota, or cover it with a reservation.
 */
function checkQuotas(
  { projectId: project, settings, machineTypes }: NewCluster,
  region: Region,
  projectQuotas: readonly Quota[],
): CheckResult[] {
  const quotas = [...region.quotas, ...projectQuotas];
  const needs = machineTypes.map((machineType) => quotaNeeds({ ...settings, machineType }, region));
  const metrics = [...new Set(needs.flatMap(Object.keys))];
  const shortages = metrics.flatMap((metric) => {
    const needed = Math.max(...needs.map((need) => need[metric] ?? 0));
    const quota = quotas.find((one) => one.metric === metric);
    // A negative limit means that there is none.
    if (!quota || quota.limit < 0 || quota.usage + needed <= quota.limit) return [];
    const where = region.quotas.includes(quota) ? `in ${region.name}` : "in the project";
    const detail = `the cluster needs ${needed} ${metric} ${where}, and ${Math.max(quota.limit - quota.usage, 0)} of ${quota.limit} are free`;
    const smaller = metric.includes("CPUS") ? "set a smaller machineType, or " : "";
    const less = metric === "SSD_TOTAL_GB" ? "set a smaller dataDiskSizeGb, or " : smaller;
    const request = `request ${quota.usage + needed} at https://console.cloud.google.com/iam-admin/quotas?project=${project}`;
    return [warning("Quotas", detail, `${less}${request}`)];
  });
  const reported = metrics.filter((metric) => quotas.some((quota) => quota.metric === metric));
  // Many projects have no global limit on CPUs, and then Google does not list it.
  const unreported = metrics.filter((metric) => !reported.includes(metric) && metric !== "CPUS_ALL_REGIONS");
  return [
    ...(shortages.length > 0 || reported.length === 0
      ? shortages
      : [ok("Quotas", `enough ${reported.join(", ")}`)]),
    ...(unreported.length > 0 ? [notChecked("Quotas", `Google does not list ${unreported.join(", ")}`)] : []),
  ];
}

/** The metrics are those of https://cloud.google.com/compute/resource-usage. */
function quotaNeeds(settings: Settings, region: Region): Record<string, number> {
  const { controllerCount: count, machineType, sshReach, subnetwork } = settings;
  const series = seriesName(machineType);
  const cpus = count * cpusOf(machineType, region);
  const needs: Record<string, number> = {
    [["e2", "n1"].includes(series) ? "CPUS" : `${series.toUpperCase()}_CPUS`]: cpus,
    CPUS_ALL_REGIONS: cpus,
    INSTANCES: count,
    INTERNAL_ADDRESSES: count,
    ...(sshReach === "external" ? { STATIC_ADDRESSES: count, IN_USE_ADDRESSES: count } : {}),
    ...(subnetwork ? {} : { NETWORKS: 1, SUBNETWORKS: 1, FIREWALLS: 3 }),
    ...(subnetwork || sshReach === "external" ? {} : { ROUTERS: 1 }),
  };
  const disks = [
    [seriesOf(machineType)?.bootDiskType, settings.bootDiskSizeGb],
    [settings.dataDiskType, settings.dataDiskSizeGb],
  ] as const;
  for (const [type, sizeGb] of disks) {
    const metric = type === "hyperdisk-balanced" ? "HDB_TOTAL_GB" : "SSD_TOTAL_GB";
    needs[metric] = (needs[metric] ?? 0) + count * sizeGb;
  }
  return needs;
}

function cpusOf(machineType: string, { machineTypes }: Region): number {
  const listed = machineTypes.find(({ name }) => name === machineType);
  // The shared-core custom types, such as e2-custom-medium-4096, have no number and two vCPUs.
  return listed?.guestCpus ?? Number(/custom-(\d+)-/.exec(machineType)?.[1] ?? 2);
}

/** Custom machine types are not listed, so for them it is enough that the zone has their series. */
function offers({ machineTypes }: Region, zone: string, machineType: string): boolean {
  const isCustom = /(^|-)custom-/.test(machineType);
  return machineTypes.some(
    (type) =>
      basename(type.zone) === zone &&
      (isCustom ? seriesName(type.name) === seriesName(machineType) : type.name === machineType),
  );
}
