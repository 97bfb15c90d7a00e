// Which findings of `status` a change in Google Cloud may cause.

import { record } from "../../core/json";
import type { StateResource } from "../../core/stackExport";
import type { FindingId } from "../health/finding";

/** A firewall rule matters only for the ports that it is declared to admit. */
const BY_PORT: readonly (readonly [number, readonly FindingId[]])[] = [
  [22, ["member-unreachable"]],
  [2380, ["member-isolated", "path-blocked"]],
];

const BY_PROPERTY: Readonly<Record<string, readonly FindingId[]>> = {
  attachedDisks: ["data-disk-unmounted"],
  serviceAccount: ["backup-failed"],
  privateIpGoogleAccess: ["backup-failed"],
};

/** @param path the property that differs, unless the whole resource is gone. */
export function effectsOf({ type, inputs }: StateResource, path = ""): readonly FindingId[] {
  if (type === "gcp:compute:Firewall")
    return BY_PORT.flatMap(([port, effects]) => (admits(inputs.allows, port) ? effects : []));
  const [property = ""] = path.split(/\W/);
  return BY_PROPERTY[property] ?? [];
}

function admits(allows: unknown, port: number): boolean {
  const covers = (range: unknown) => {
    const [from, to = from] = String(range).split("-");
    return Number(from) <= port && port <= Number(to);
  };
  return (Array.isArray(allows) ? allows : [])
    .map(record)
    .some(
      ({ protocol, ports }) =>
        ["tcp", "all"].includes(String(protocol)) &&
        (!Array.isArray(ports) || ports.length === 0 || ports.some(covers)),
    );
}
