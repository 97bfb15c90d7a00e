import * as pulumi from "@pulumi/pulumi";

/**
 * Logs a warning about a resource once it is registered. Until then, such a message would block Pulumi's log, and the
 * resources of a refused run are never registered, so the refusal would never be printed.
 */
export function warnAbout(resource: pulumi.Resource, message: string): void {
  resource.urn.apply(() => void pulumi.log.warn(message, resource));
}
