import * as pulumi from "@pulumi/pulumi";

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
  const dependsOn = resources.filter((resource) => pulumi.CustomResource.isInstance(resource));
  new pulumi.Stash(name, { input: deletionProtection }, { parent, dependsOn, protect: deletionProtection });
}
