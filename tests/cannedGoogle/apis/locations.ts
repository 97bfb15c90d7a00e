import { type Json, type Project, Refusal } from "../cloud.ts";

// Some of Cloud Storage's locations, and the policy that restricts them.
// https://cloud.google.com/storage/docs/locations
// https://cloud.google.com/resource-manager/docs/organization-policy/defining-locations

export const LOCATIONS = "gcp.resourceLocations";

/** Each location's type, and the value groups that contain it besides a region's own. */
const KNOWN: Readonly<Record<string, readonly [type: string, ...groups: string[]]>> = {
  us: ["multi-region", "us"],
  eu: ["multi-region", "eu", "europe"],
  nam4: ["dual-region", "us"],
  "us-central1": ["region", "us"],
  "us-east1": ["region", "us"],
  "us-west1": ["region", "us"],
  "europe-west1": ["region", "eu", "europe"],
  "europe-west2": ["region", "europe"],
  "europe-west4": ["region", "eu", "europe"],
};

/** The fields that a new bucket gets from its location, which is `US` by default. */
export function bucketLocation(project: Project, given = "US"): Json {
  const location = given.toLowerCase();
  const [locationType] = KNOWN[location] ?? [];
  if (!locationType) throw new Refusal(400, "The specified location constraint is not valid.");
  requireLocation(project, location);
  return { location: location.toUpperCase(), locationType };
}

/** Allowing a multi-region does not allow its regions, or the other way round. Only a value group has several locations. */
export function requireLocation({ policies }: Project, location: string): void {
  const { allValues, allowedValues, deniedValues } = policies[LOCATIONS]?.listPolicy ?? {};
  const [, ...groups] = KNOWN[location] ?? [];
  const names = [location, ...[location, ...groups].map((group) => `in:${group}-locations`)];
  const matches = (value: string) => names.includes(value);
  if (allValues === "DENY" || deniedValues?.some(matches) || allowedValues?.some(matches) === false)
    throw new Refusal(412, `'${location}' violates constraint 'constraints/${LOCATIONS}'`);
}
