import * as pulumi from "@pulumi/pulumi";
import { SETTINGS } from "../../core/settings/index.ts";

export const COMPUTE_API = "https://www.googleapis.com/compute/v1/";

/** Where a mocked resource is created or looked up. */
export interface Location {
  readonly project: string;
  readonly region: string;
  readonly zone: string;
}

/** Takes each part from a resource's own inputs, or else from its provider's, or else from the stack's configuration. */
export function locationOf(inputs: Partial<Location>, provider: Partial<Location> = {}): Location {
  const config = new pulumi.Config("gcp");
  const configured = {
    project: config.get("project"),
    region: config.get("region"),
    zone: config.get("zone"),
  };
  const sources = [inputs, provider, configured];
  const regions = sources.map(({ region, zone }) => region ?? /^(.+)-[a-z]$/.exec(zone ?? "")?.[1]);
  const region = regions.find(Boolean) ?? SETTINGS.region.default;
  return {
    project: sources.find(({ project }) => project)?.project ?? "mock-project",
    region,
    zone: sources.find(({ zone }) => zone)?.zone ?? `${region}-b`,
  };
}
