import * as pulumi from "@pulumi/pulumi";
import type { Settings, SettingsArgs } from "../core/settings";
import { endRun, runError } from "./endRun";
import { checkedSettings } from "./stackSettings";
import { settled } from "./turn";

/**
 * The cluster's settings. Each has a default (see {@link SettingValues}) and is described in
 * docs/operate/settings.md.
 *
 * Settings are plain values, because a run uses them to plan what happens to the members before it changes anything.
 * Only the five declared here may be outputs of other resources.
 */
export interface EtcdClusterArgs extends Omit<SettingsArgs, keyof DeferredSettings> {
  /** Labels for every resource that supports them: the VMs, their disks and their addresses. */
  readonly labels?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>> | undefined;
  /** Extra DNS names and IPv4 addresses for the `kubernetes` certificate, such as those of a load balancer. */
  readonly extraSans?: pulumi.Input<readonly pulumi.Input<string>[]> | undefined;
  /**
   * An existing service account for the VMs. By default, one without roles is created. The value may be unknown only
   * in the preview of a new cluster.
   */
  readonly serviceAccountEmail?: pulumi.Input<string> | undefined;
  /** The Cloud KMS key for boot and data disks. The value may be unknown only in the preview of a new cluster. */
  readonly diskKmsKey?: pulumi.Input<string> | undefined;
  /** The private keys of `caCertificates`, under the same names. They are kept secret. */
  readonly caPrivateKeys?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>> | undefined;
}

/** The plan waits for these settings if they are outputs, because they affect the VMs. */
const AWAITED = ["serviceAccountEmail", "diskKmsKey"] as const;
const DEFERRED = ["labels", "extraSans", "caPrivateKeys", ...AWAITED] as const;

export const isAwaited = (name: string) => AWAITED.some((one) => one === name);

/** Settings that may be outputs, and so may not be known until other resources exist. */
export type DeferredSettings = { readonly [K in (typeof DEFERRED)[number]]: pulumi.Input<Settings[K]> };

/**
 * Splits the arguments into plain values and outputs. Each output is validated as soon as it resolves.
 *
 * @throws RunError if a setting that must be a plain value is an output.
 */
export function splitArgs(args: EtcdClusterArgs): { now: SettingsArgs; deferred: Partial<DeferredSettings> } {
  const now = Object.fromEntries(
    Object.entries(args).filter(([, value]) => !containsOutput(value)),
  ) as SettingsArgs;
  const refused = Object.keys(args).filter((name) => !(name in now) && !DEFERRED.some((one) => one === name));
  if (refused.length > 0) {
    const why = "the run needs it to plan what happens to the members";
    throw runError(`${refused.join(", ")}: got an output of another resource; ${why}, so pass a plain value`);
  }
  const checked = DEFERRED.filter((name) => containsOutput(args[name])).map((name) => [
    name,
    pulumi.output(args[name]).apply((known) => checkedSettings({ ...now, [name]: known }).settings[name]),
  ]);
  return { now, deferred: Object.fromEntries(checked) };
}

/** Waits for the outputs that the plan needs. Returns their values, and the names of those unknown in a preview. */
export async function resolveAwaitedArgs(deferred: Partial<DeferredSettings>) {
  const names = AWAITED.filter((name) => name in deferred);
  const known: Partial<Record<(typeof AWAITED)[number], string>> = {};
  for (const name of names) {
    const output = pulumi.output(deferred[name]);
    const { isKnown, value = "" } = await settled(output);
    if (isKnown) known[name] = value;
    if (await pulumi.isSecret(output))
      await endRun(`${name}: got a secret, which the plan would show; wrap it in pulumi.unsecret(…)`);
    if (known[name] === "") await endRun(`${name}: got an output that is empty; omit the argument instead`);
  }
  const unknown: string[] = names.filter((name) => !(name in known));
  if (!deferred.caPrivateKeys) return { known, unknown };
  // Unlike the others, the keys may be secret: the plan checks them, and never prints them.
  const { isKnown, value: caPrivateKeys } = await settled(deferred.caPrivateKeys);
  return isKnown
    ? { known: { ...known, caPrivateKeys }, unknown }
    : { known, unknown: [...unknown, "caPrivateKeys"] };
}

function containsOutput(value: unknown): boolean {
  const isOutput = (one: unknown) => pulumi.Output.isInstance(one) || one instanceof Promise;
  return (
    isOutput(value) || (typeof value === "object" && value !== null && Object.values(value).some(isOutput))
  );
}
