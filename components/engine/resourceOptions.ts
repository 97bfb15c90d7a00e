import { getClientConfigOutput } from "@pulumi/gcp/organizations/getClientConfig.js";
import * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../../core/plan/plan.ts";
import { settled } from "./settled.ts";
import { warnAbout } from "./warnAbout.ts";

/** Warns about resource options that do not do to a cluster what their users expect. */
export function warnAboutOptions(
  component: pulumi.Resource,
  opts: pulumi.ComponentResourceOptions = {},
): void {
  const warn = (message: string) => warnAbout(component, message);
  if (isProtected(component) || isProtected(opts.parent))
    warn(
      "protect is set on the cluster or on a parent. Pulumi then cannot replace a certificate, so renewal will fail. " +
        "Remove the option, and leave deletionProtection on, which protects the VMs and the data disks.",
    );
  if (opts.retainOnDelete)
    warn(
      "retainOnDelete is set on the cluster. A VM, disk or address that Pulumi keeps still has its name, so replacing it fails. " +
        "Remove the option, and leave deletionProtection on to keep the VMs and the data disks from being deleted.",
    );
  if (opts.ignoreChanges?.length)
    warn(
      `ignoreChanges has no effect on the cluster: changes to ${opts.ignoreChanges.join(", ")} are still applied. Remove the option.`,
    );
}

/** Only this internal field of the SDK says whether a resource has the option, be it from a parent or a transformation. */
function isProtected(resource: pulumi.Resource | undefined): boolean {
  return (resource as { __protect?: boolean } | undefined)?.__protect === true;
}

/**
 * Waits for the parent and for `dependsOn`, so that the plan's lookups find what those resources create.
 *
 * @returns false in a preview in which a resource of `dependsOn` has yet to be created.
 */
export async function dependenciesExist(
  component: pulumi.Resource,
  { parent, dependsOn = [] }: pulumi.ComponentResourceOptions = {},
): Promise<boolean> {
  await settled(parent?.urn);
  const { isKnown, value } = await settled<pulumi.Input<pulumi.Resource> | pulumi.Input<pulumi.Resource>[]>(
    dependsOn,
  );
  if (!isKnown) return false;
  // Waiting for the parent's children would include the cluster itself.
  const resources = [value].flat().filter((resource) => resource !== parent) as pulumi.Resource[];
  if (resources.length === 0) return true;
  // An invoke is the SDK's only public way to wait for the children of a component. This one needs no permission.
  return (await settled(getClientConfigOutput({ parent: component, dependsOn: resources }))).isKnown;
}

/** Makes `subnetwork` unknown in a preview in which `dependsOn` may have yet to create it, so that it is not read. */
export function readableSubnet(
  subnetwork: pulumi.Input<string>,
  dependencies: Promise<boolean>,
  plan: Promise<Plan>,
): pulumi.Input<string> {
  if (subnetwork === "") return subnetwork;
  const readable = Promise.all([dependencies, plan]).then(([exist, { hasDisks, hasLastRun }]) =>
    exist || hasDisks || hasLastRun ? subnetwork : pulumi.unknown,
  );
  return pulumi.output(readable) as pulumi.Output<string>;
}
