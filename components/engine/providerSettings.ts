import type { Provider } from "@pulumi/gcp/provider.js";
import * as pulumi from "@pulumi/pulumi";
import { settled } from "./settled.ts";

type EndpointSetting = "computeCustomEndpoint" | "iamBetaCustomEndpoint" | "osLoginCustomEndpoint";

/** The gcp provider that the program passed to a resource or to one of its parents, if any. */
export function explicitProvider(resource: pulumi.Resource): Provider | undefined {
  return resource.getProvider("gcp:compute/instance:Instance") as Provider | undefined;
}

/** Reads a setting of a resource's explicit gcp provider, or else the stack's `gcp:` setting. */
export async function providerSetting(
  resource: pulumi.Resource,
  key: EndpointSetting,
): Promise<string | undefined> {
  const { value } = await settled(explicitProvider(resource)?.[key]);
  return value || new pulumi.Config("gcp").get(key);
}

/** The region that a resource's gcp provider names, directly or through its zone. */
export async function providerRegion(resource: pulumi.Resource): Promise<string | undefined> {
  const provider = explicitProvider(resource);
  const config = new pulumi.Config("gcp");
  const { value: own = [] } = await settled([provider?.region, provider?.zone]);
  return [...own, config.get("region"), config.get("zone")].find(Boolean)?.replace(/-[a-z]$/, "");
}
