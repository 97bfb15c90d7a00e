// What a change in Google Cloud touches. The catalogue says which findings that may cause.

import type { StateResource } from "../../core/stackExport.ts";
import { allowsPort } from "../firewallRules.ts";
import type { Trait } from "../health/finding.ts";

/** A firewall rule matters only for the ports that it is declared to admit. */
const BY_PORT: readonly (readonly [number, Trait])[] = [
  [22, "ssh-path"],
  [2380, "peer-path"],
];

const BY_PROPERTY: Readonly<Record<string, readonly Trait[]>> = {
  attachedDisks: ["disk-attachment"],
  serviceAccount: ["bucket-access"],
  privateIpGoogleAccess: ["bucket-access"],
};

/** @param path the property that differs, unless the whole resource is gone. */
export function traitsOf({ type, inputs }: StateResource, path = ""): readonly Trait[] {
  if (type === "gcp:compute:Firewall")
    return BY_PORT.flatMap(([port, trait]) => (allowsPort(inputs, port) ? trait : []));
  if (type === "gcp:compute:Instance" && path === "") return ["whole-vm"];
  const [property = ""] = path.split(/\W/);
  return BY_PROPERTY[property] ?? [];
}
