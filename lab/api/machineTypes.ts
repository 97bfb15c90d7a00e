import { seriesName, seriesOf } from "../../core/settings/machineSeries.ts";
import { ApiError, invalid, notImplemented } from "./errors.ts";
import type { Target } from "./kind.ts";
import { baseName, selfLink } from "./paths.ts";
import type { Resource } from "./store.ts";

/**
 * The vCPU counts of each series. The other facts about a series come from the program's own table.
 * https://cloud.google.com/compute/docs/general-purpose-machines
 */
const VCPUS: Readonly<Record<string, string>> = {
  c2: "4 8 16 30 60",
  c2d: "2 4 8 16 32 56 112",
  c3: "4 8 22 44 88 176",
  c3d: "4 8 16 30 60 90 180 360",
  c4: "2 4 8 16 24 32 48 96 144 192 288",
  c4a: "1 2 4 8 16 32 48 64 72",
  c4d: "2 4 8 16 32 48 64 96 192 384",
  e2: "2 4 8 16 32",
  n1: "1 2 4 8 16 32 64 96",
  n2: "2 4 8 16 32 48 64 80 96 128",
  n2d: "2 4 8 16 32 48 64 80 96 128 224",
  n4: "2 4 8 16 32 48 64 80",
  n4a: "1 2 4 8 16 32 48 64",
  n4d: "2 4 8 16 32 48 64 80 96",
  t2a: "1 2 4 8 16 32 48",
  t2d: "1 2 4 8 16 32 48 60",
};
const STANDARD_ONLY = ["c2", "t2a", "t2d"];
const SHARED_CORE = ["e2-micro", "e2-small", "e2-medium", "f1-micro", "g1-small"];
const CUSTOM = /^(?:(?:e2|n1|n2|n2d|n4|n4a|n4d)-)?custom-\d+-\d+(?:-ext)?$/;
/**
 * The zones that offer a series, for series that not all zones offer. Google's list changes monthly, so this only
 * preserves the fact that zones differ.
 */
const ZONES: Readonly<Record<string, RegExp>> = {
  t2a: /^us-central1-/,
  n4a: /^us-central1-/,
  c3: /^(?!us-west1-c$)/,
  c3d: /^(?!us-west1-c$)/,
  c4: /^(?!us-west1-c$)/,
  c4d: /^(?!us-west1-c$)/,
};

/** The lab has the standard shapes of these series with Local SSDs. Google has more. */
const hasLocalSsdVariant = (name: string): boolean =>
  /^(c3|c4|c4a)-standard-(?![12]$)|^(c3d|c4d)-standard-(?![24]$)/.test(name);

/** True if Google attaches Local SSDs to every VM of this type, although the request names none. */
export function comesWithLocalSsd(machineType: unknown): boolean {
  return String(machineType).endsWith("-lssd");
}

/** The machine types that a zone lists. Custom types are never listed. */
export function machineTypes({ project, scope }: Target): Resource[] {
  const names = Object.entries(VCPUS).flatMap(([series, vcpus]) =>
    (STANDARD_ONLY.includes(series) ? ["standard"] : ["standard", "highmem", "highcpu"]).flatMap((shape) =>
      vcpus.split(" ").map((count) => `${series}-${shape}-${count}`),
    ),
  );
  return [...names, ...names.filter(hasLocalSsdVariant).map((name) => `${name}-lssd`), ...SHARED_CORE]
    .filter((name) => ZONES[seriesName(name)]?.test(baseName(scope)) ?? true)
    .sort()
    .map((name) => ({ name, selfLink: selfLink(`projects/${project}/${scope}/machineTypes/${name}`) }));
}

/** Resolves a machine type's name or link to its full link. @throws 400 if the zone does not offer it. */
export function machineTypeLink(type: unknown, at: Target): string {
  const name = baseName(String(type));
  const link = selfLink(`projects/${at.project}/${at.scope}/machineTypes/${name}`);
  const zone = baseName(at.scope);
  const isCustom = CUSTOM.test(name) && (ZONES[seriesName(name)]?.test(zone) ?? true);
  if (isCustom || machineTypes(at).some((one) => one.name === name)) return link;
  const why = `Machine type with name '${name}' does not exist in zone '${zone}'.`;
  throw invalid("resource.machineType", type, why);
}

/** @throws 400 if the machine type does not support the disk type. */
export function checkDiskFits(machineType: unknown, diskType: unknown): void {
  const [type, disk] = [baseName(String(machineType)), baseName(String(diskType))];
  const { dataDiskTypes = [] } = seriesOf(type) ?? {};
  const takes: readonly string[] = dataDiskTypes;
  // The program never creates pd-standard disks, so its table omits them. Series without Hyperdisk support them.
  const isOld = disk === "pd-standard" && !takes.includes("hyperdisk-balanced");
  if (!isOld && !takes.includes(disk))
    throw new ApiError(400, "badRequest", `${disk} disk type cannot be used by ${type} machine type.`);
}

/** @throws 400 if the machine type cannot run an image of this architecture. */
export function checkArchitecture(machineType: unknown, architecture: unknown): void {
  const type = baseName(String(machineType));
  const own = seriesOf(type)?.architecture === "arm64" ? "ARM64" : "X86_64";
  if (architecture === undefined || architecture === own) return;
  const message = `The boot disk's architecture ${String(architecture)} cannot be used by ${type} machine type, whose architecture is ${own}.`;
  throw new ApiError(400, "badRequest", message);
}

/** @throws 400 if Google cannot change between the two machine types in place. */
export function checkChangesInPlace(from: unknown, to: unknown): void {
  const [before, after] = [baseName(String(from)), baseName(String(to))];
  if (before !== after && [before, after].some(comesWithLocalSsd))
    throw notImplemented("changing the machine type of a VM to or from one with Local SSDs");
  if (seriesOf(before)?.lineage === seriesOf(after)?.lineage) return;
  const why = `The machine type of an instance cannot be changed from ${before} to ${after}: move the workload to a new instance.`;
  throw invalid("resource.machineType", to, why);
}

/** @throws 400 for a minimum CPU platform on E2, where Google chooses the platform. */
export function checkMinCpuPlatform(machineType: unknown, platform: unknown): void {
  const type = baseName(String(machineType));
  if (platform === undefined || platform === "Automatic" || seriesName(type) !== "e2") return;
  const message = `Setting minimum CPU platform is not supported for the selected machine type ${type}.`;
  throw new ApiError(400, "badRequest", message);
}
