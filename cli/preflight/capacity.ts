import type { Settings } from "../../core/settings/index.ts";
import { seriesName, seriesOf } from "../../core/settings/machineSeries.ts";
import { baseName, gcloudJson } from "../gcloud.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "./checkResult.ts";

const ZONES_WANTED = 3;

interface Quota {
  readonly metric: string;
  readonly limit: number;
  readonly usage: number;
}

interface MachineType {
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

/** Returns the region, or a problem if there is none of this name. */
export async function findRegion(project: string, name: string): Promise<Region | CheckResult> {
  type Listed = Pick<Region, "name" | "zones" | "quotas">;
  const regions = await gcloudJson<Listed[]>("compute", "regions", "list", `--project=${project}`);
  const region = regions.find((one) => one.name === name);
  if (!region) {
    const names = regions.map((one) => one.name).join(", ");
    return problem("Region", `there is no region ${name}`, `pass --region with one of ${names}`);
  }
  // Some regions also have special zones, such as us-central1-ai1a, which the settings do not accept.
  const zones = region.zones.map(baseName).filter((zone) => /-[a-z]$/.test(zone));
  const list = ["compute", "machine-types", "list", `--zones=${zones.join(",")}`, `--project=${project}`];
  return { name, zones: zones.sort(), quotas: region.quotas, machineTypes: await gcloudJson(...list) };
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
export async function checkQuotas(
  project: string,
  region: Region,
  settings: Settings,
  machineTypes: readonly string[],
): Promise<CheckResult[]> {
  type Info = { readonly quotas?: readonly Quota[] };
  const info = await gcloudJson<Info>("compute", "project-info", "describe", `--project=${project}`);
  const quotas = [...region.quotas, ...(info.quotas ?? [])];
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
      baseName(type.zone) === zone &&
      (isCustom ? seriesName(type.name) === seriesName(machineType) : type.name === machineType),
  );
}
