import { parseCidr, parseIpv4 } from "../../core/cidr.ts";
import { invalid, notImplemented, required } from "./errors.ts";
import { runningHosts } from "./hostSpec.ts";
import type { Context, Kind } from "./kind.ts";
import { linkTo } from "./networks.ts";
import { linkedPath } from "./paths.ts";
import type { Resource } from "./store.ts";

/** The fields for which the lab supports only one value. */
const ONLY: Resource = { direction: "INGRESS", priority: 1000, disabled: false };

/** Ingress allow rules. All other incoming traffic is dropped. */
export const firewalls: Kind = {
  scope: "global",
  fields:
    "name description network priority direction disabled allowed sourceRanges sourceTags targetTags logConfig",
  required: "name network",
  patchable: "description allowed sourceRanges sourceTags targetTags logConfig priority disabled",
  complete(body, at, context) {
    const other = Object.keys(ONLY).find((field) => (body[field] ?? ONLY[field]) !== ONLY[field]);
    if (other) throw notImplemented(`${other} ${String(body[other])} of global/firewalls`);
    if (!body.allowed) throw required("resource.allowed");
    for (const [index, range] of ((body.sourceRanges ?? []) as string[]).entries()) {
      if (!isIpv6(range) && !parseCidr(range) && parseIpv4(range) === undefined)
        throw invalid(`resource.sourceRanges[${index}]`, range, "Must be a CIDR address range.");
    }
    return {
      ...ONLY,
      logConfig: { enable: false },
      ...(body.sourceRanges || body.sourceTags ? {} : { sourceRanges: ["0.0.0.0/0"] }),
      ...body,
      network: linkTo(body.network, at, context),
    };
  },
  changed: enforceFirewall,
};

/** Applies every rule to every running host. */
export async function enforceFirewall({ store, backend }: Context): Promise<void> {
  const rules = store
    .list("projects/")
    .filter(({ resource }) => resource.kind === "compute#firewall")
    .map(({ resource }) => {
      const list = (field: string) => (resource[field] ?? []) as string[];
      return {
        name: String(resource.name),
        network: linkedPath(resource.network),
        // The lab's network has IPv4 only, so nothing comes from the other ranges.
        sourceRanges: list("sourceRanges").filter((range) => !isIpv6(range)),
        sourceTags: list("sourceTags"),
        targetTags: list("targetTags"),
        protocols: (resource.allowed as { IPProtocol: string; ports?: string[] }[]).map(
          ({ IPProtocol, ports = [] }) => ({ protocol: IPProtocol.toLowerCase(), ports }),
        ),
      };
    });
  await backend.applyFirewall(rules, runningHosts(store));
}

function isIpv6(range: string): boolean {
  return range.includes(":");
}
