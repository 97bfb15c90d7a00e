import { observed } from "../../../preflight/fact.ts";
import { mayHavePolicies, type Use } from "../../../preflight/policies.ts";
import type { Project } from "../../../preflight/project.ts";
import type { Facts } from "../../facts/facts.ts";
import type { BackupGoal } from "../../goal/backups.ts";

// Where a backup bucket goes. Nobody has chosen the default bucket's location, so its data may leave the cluster's region
// only for the United States or the European Union around it, and only if the organisation has no rule about that.

const CONSTRAINT = "gcp.resourceLocations";

/**
 * The regions inside Cloud Storage's multi-regions: https://cloud.google.com/storage/docs/locations. A name does not
 * tell, because London (europe-west2) and Zurich (europe-west6) are not in `eu`. A region that is missing here keeps
 * its backups to itself.
 */
const MULTI_REGIONS = {
  us: /^us-(central1|east[145]|south1|west[1-4])$/,
  eu: /^europe-(central2|north[12]|southwest1|west(1|3|4|8|9|10|12))$/,
};

export interface Placement {
  readonly location: string;
  /** Why a default bucket that is yet to be created is not in a multi-region. */
  readonly because?: string;
}

/** The multi-region that the bucket may be in, instead of its region. */
function multiRegionOf({ region, isRegionChosen }: BackupGoal): string | undefined {
  if (isRegionChosen) return undefined;
  return Object.entries(MULTI_REGIONS).find(([, regions]) => regions.test(region))?.[0];
}

export function isMultiRegion(location: string): boolean {
  return Object.hasOwn(MULTI_REGIONS, location);
}

/** Whether `init` could have put an existing bucket there. The policy may have changed since, so it does not count. */
export function isExpectedLocation(goal: BackupGoal, location: string | undefined): boolean {
  return location === goal.region || location === (multiRegionOf(goal) ?? goal.region);
}

/** Chooses the location of a new bucket. @param project the bucket's project. */
export function placeNewBucket(
  goal: BackupGoal,
  project: Project | undefined,
  policies: Facts["orgPolicies"],
): Placement {
  const multiRegion = multiRegionOf(goal);
  const inRegion = (because: string) => ({ location: goal.region, because });
  if (goal.isRegionChosen) return { location: goal.region };
  if (!multiRegion) return inRegion("that region is in neither of the multi-regions us and eu");
  if (!mayHavePolicies(project)) return { location: multiRegion };
  const policy = observed(policies[goal.project]?.[CONSTRAINT], `The policy ${CONSTRAINT}`);
  if (policy.state !== "known") return inRegion(`init could not read the policy ${CONSTRAINT}`);
  // Even a policy that allows the multi-region may be meant to keep the data out of one of its regions.
  const { allValues, allowedValues = [], deniedValues = [] } = policy.value.listPolicy ?? {};
  return allValues === "DENY" || allowedValues.length + deniedValues.length > 0
    ? inRegion(`the project has a policy on locations, ${CONSTRAINT}`)
    : { location: multiRegion };
}

/** The default bucket is only ever in a location that the cluster's own checks cover, or that no policy restricts. */
export function locationUse({ region, project, isDefault }: BackupGoal): Use {
  return {
    constraint: CONSTRAINT,
    forbids: `a bucket in ${region}`,
    fix: `give --backup-region a location that this shows:\ngcloud resource-manager org-policies describe ${CONSTRAINT} --effective --project=${project}`,
    values: isDefault
      ? []
      : [[region, region.toUpperCase(), `${region}-locations`, `in:${region}-locations`]],
  };
}
