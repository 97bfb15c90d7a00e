import * as pulumi from "@pulumi/pulumi";
import { settled } from "../engine/settled.ts";

/**
 * Extends `deletionProtection` to everything that the members, their clients and the tool need.
 *
 * `pulumi destroy` deletes whatever it can, but keeps what a protected resource depends on. The firewall rules, the
 * certificates and the phases cannot be protected themselves, because ordinary changes delete or replace them. So this
 * resource is protected in their place. It does nothing but depend on them, so no change ever has to replace it.
 *
 * It exists without the setting too. Otherwise the run that turns the protection off would have to delete a resource
 * that is still protected, and would fail.
 */
export function createProtection(
  name: string,
  deletionProtection: boolean,
  resources: readonly pulumi.Resource[],
  parent: pulumi.Resource,
): void {
  // A component would stand for all its children, and one that a program adds to it may wait for the whole cluster.
  const own = resources.filter((resource) => pulumi.CustomResource.isInstance(resource));
  // The dependencies make Pulumi refuse some partial runs that skip a new resource, so only a protected stack has them.
  // It waits for them either way. Otherwise a run that turns the protection off, and stops at an error, would leave
  // the VMs protected but not their firewall rules.
  const dependsOn = thoseInState(own).then((found) => (deletionProtection ? found : []));
  new pulumi.Stash(name, { input: deletionProtection }, { parent, dependsOn, protect: deletionProtection });
}

/**
 * Leaves out what `--exclude` has kept Pulumi from creating. Pulumi would record the dependency all the same, and then
 * reject its own state. A preview writes no state, and has no ID for anything that it is going to create.
 */
async function thoseInState(resources: pulumi.CustomResource[]): Promise<pulumi.Resource[]> {
  if (pulumi.runtime.isDryRun()) return resources;
  const ids = await Promise.all(resources.map(({ id }) => settled(id)));
  return resources.filter((_, index) => ids[index]?.value);
}
