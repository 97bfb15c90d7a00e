import { contentHash } from "../controller/contentHash.ts";

/**
 * The properties that someone can change by hand, and that Pulumi can only change back by stopping or replacing the VM.
 * Each value is plain text, so that the provider's lookup, its resource outputs and the settings can be compared.
 */
export type VmHardware = Readonly<Record<string, string>>;

/** These properties under the provider's names. One that is missing has not been observed. */
export interface HardwareProperties {
  readonly machineType?: string | undefined;
  readonly serviceAccount?: { readonly email?: string; readonly scopes?: readonly string[] } | undefined;
  readonly shieldedInstanceConfig?: object | undefined;
  readonly minCpuPlatform?: string | undefined;
  readonly enableDisplay?: boolean | undefined;
  readonly advancedMachineFeatures?: object | undefined;
  readonly bootDiskSizeGb?: number | undefined;
}

/** The VM's inputs that the provider changes by stopping the VM, and starting it again. */
export const HARDWARE_INPUTS = [
  "machineType",
  "serviceAccount",
  "shieldedInstanceConfig",
  "minCpuPlatform",
  "enableDisplay",
  "advancedMachineFeatures",
] as const satisfies readonly (keyof HardwareProperties)[];

/** The properties that the hash in a stack's outputs has included since format 9ceef1f, even if they are unset. */
const ALWAYS_HASHED = [
  "machineType",
  "minCpuPlatform",
  "enableDisplay",
  "advancedMachineFeatures",
  "serviceAccount",
  "scopes",
  "shieldedInstanceConfig",
  "bootDiskSizeGb",
];

/** Normalizes a VM's properties. Unset, false, zero and empty all become the empty string. */
export function hardwareOf(vm: HardwareProperties): VmHardware {
  const { serviceAccount, shieldedInstanceConfig, bootDiskSizeGb } = vm;
  return {
    machineType: vm.machineType?.split("/").at(-1) ?? "",
    minCpuPlatform: vm.minCpuPlatform ?? "",
    enableDisplay: vm.enableDisplay ? "true" : "",
    advancedMachineFeatures: optionsSetIn(vm.advancedMachineFeatures),
    ...(serviceAccount && {
      serviceAccount: serviceAccount.email ?? "",
      scopes: (serviceAccount.scopes ?? []).toSorted().join(" "),
    }),
    ...(shieldedInstanceConfig && { shieldedInstanceConfig: optionsSetIn(shieldedInstanceConfig) }),
    ...(bootDiskSizeGb !== undefined && { bootDiskSizeGb: String(bootDiskSizeGb) }),
  };
}

/** A hash of the properties, for the stack's outputs. A new property changes no recorded hash while it is unset. */
export function hardwareHash(hardware: VmHardware): string {
  const hashed = Object.entries(hardware).filter(([name, value]) => value || ALWAYS_HASHED.includes(name));
  return contentHash([JSON.stringify(Object.fromEntries(hashed))]);
}

function optionsSetIn(options: object | undefined): string {
  const set = Object.entries(options ?? {}).filter(([, value]) => value);
  return set
    .map(([name, value]) => `${name}=${value}`)
    .sort()
    .join(" ");
}

/** The names of the observed properties that do not have the expected value. */
export function differingProperties(observed: VmHardware, expected: VmHardware): string[] {
  return Object.keys(observed).filter((name) => observed[name] !== expected[name]);
}

/** Such as `machineType "e2-standard-4" instead of "e2-standard-2"`. */
export function describeDifferences(
  names: readonly string[],
  observed: VmHardware,
  expected: VmHardware,
): string {
  const shown = (value = "") => JSON.stringify(value.replaceAll("https://www.googleapis.com/auth/", ""));
  return names
    .map((name) => `${name} ${shown(observed[name])} instead of ${shown(expected[name])}`)
    .join(", and ");
}
