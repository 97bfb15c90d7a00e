import { bucketName } from "../../../core/etcd/backup.ts";
import { requireProjectId } from "../../preflight/project.ts";

export interface BackupFlags {
  readonly backupBucket?: string;
  readonly backupProject?: string;
  readonly backupRegion?: string;
  readonly backupAdmin?: string;
}

/** The bucket for backups that `init` is to set up. */
export interface BackupGoal {
  readonly bucket: string;
  readonly project: string;
  /** That of `--backup-region`, or else the cluster's. */
  readonly region: string;
  /** If not, the bucket may be in the multi-region around that region. */
  readonly isRegionChosen: boolean;
  /** As IAM names it. Undefined unless the user has chosen one. */
  readonly admin: string | undefined;
  /** Whether `init` has chosen the bucket, because no flag names one. */
  readonly isDefault: boolean;
}

export const BUCKET_FLAGS = "--backup-bucket, --backup-project and --backup-region";
const ADMIN = /^((user|group|serviceAccount):[^\s@,]+@[\w.-]+|principal(Set)?:\/\/\S+)$/;

/** On its own, `--backup-region` can only keep the default bucket in the cluster's region. */
export function pinsDefaultBucket(flags: BackupFlags, clusterRegion: string): boolean {
  const { backupBucket, backupProject, backupRegion } = flags;
  return (backupBucket ?? backupProject) === undefined && backupRegion?.toLowerCase() === clusterRegion;
}

/** Returns undefined without `--backup-bucket`. @throws Error if a flag is missing or invalid. */
export function backupGoalOf(
  flags: BackupFlags,
  clusterRegion: string,
  stateBucket: string | undefined,
): BackupGoal | undefined {
  const { backupBucket, backupProject, backupRegion, backupAdmin: admin } = flags;
  const invalid = (flag: string, value: string, fix: string) =>
    new Error(`${flag}: got ${JSON.stringify(value)}; ${fix}`);
  if (admin !== undefined && !ADMIN.test(admin))
    throw invalid("--backup-admin", admin, "write group:EMAIL, user:EMAIL or serviceAccount:EMAIL");
  if ((backupBucket ?? backupProject ?? backupRegion) === undefined) return undefined;
  if (pinsDefaultBucket(flags, clusterRegion)) return undefined;
  if (backupBucket === undefined || backupProject === undefined || backupRegion === undefined)
    throw new Error(
      `give ${BUCKET_FLAGS} together, preferably with another project and region than the cluster's. To keep the default bucket in the cluster's region, give only --backup-region ${clusterRegion}: docs/operate/backup.md#set-it-up`,
    );
  const [bucket, region] = [bucketName(backupBucket), backupRegion.toLowerCase()];
  if (!/^[a-z0-9][-_.a-z0-9]{1,220}[a-z0-9]$/.test(bucket))
    throw invalid("--backup-bucket", backupBucket, "give a bucket's name, such as my-etcd-backups");
  if (bucket === stateBucket)
    throw invalid("--backup-bucket", backupBucket, "that is the bucket for the state. Give another name");
  // A zone ends in a single letter. Multi-regions and dual-regions, such as `us` and `nam4`, are valid.
  if (!/^[a-z]+(\d+|-[a-z]+\d+)?$/.test(region))
    throw invalid("--backup-region", backupRegion, "give a region, such as us-east1");
  const project = requireProjectId("--backup-project", backupProject);
  return { bucket, project, region, isRegionChosen: true, admin, isDefault: false };
}
