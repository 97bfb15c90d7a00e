import { invalid } from "./errors.ts";
import type { Target } from "./kind.ts";
import { baseName, selfLink } from "./paths.ts";
import type { Resource } from "./store.ts";

/** The only regions that exist in the lab, with the letters of their zones. */
const REGIONS: Readonly<Record<string, string>> = {
  "us-west1": "abc",
  "us-central1": "abcf",
  "europe-west1": "bcd",
};

/** @throws 400 for a region or zone that does not exist. */
export function checkLocation(scope: string): void {
  const [kind, place = ""] = scope.split("/");
  const [, region = place, letter] = /^(.*)-([a-z])$/.exec(place) ?? [];
  const zones = Object.hasOwn(REGIONS, region) ? REGIONS[region] : undefined;
  if (kind === "regions" && (letter || !zones)) throw invalid("region", place, "Unknown region.");
  if (kind === "zones" && !(letter && zones?.includes(letter))) throw invalid("zone", place, "Unknown zone.");
}

/** Google's provider reads a VM's zone before it creates the VM. @param path `projects/P/zones/Z` */
export function zoneAt(path: string): Resource {
  const name = baseName(path);
  const scope = `zones/${name}`;
  checkLocation(scope);
  const region = selfLink(path.replace(scope, regionOf({ scope })));
  return { kind: "compute#zone", name, status: "UP", region, selfLink: selfLink(path) };
}

/** Every zone. @param path `projects/P/zones` */
export function zonesAt(path: string): Resource[] {
  return Object.entries(REGIONS).flatMap(([region, letters]) =>
    [...letters].map((letter) => zoneAt(`${path}/${region}-${letter}`)),
  );
}

/** `regions/R` of a zone or region. */
export function regionOf({ scope }: Pick<Target, "scope">): string {
  return scope.replace(/^zones\/(.*)-[a-z]$/, "regions/$1");
}
