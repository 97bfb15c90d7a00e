import type { Architecture } from "../../../core/etcd/releases.ts";
import { prefixed } from "../../../core/etcd/topology.ts";
import { SETTINGS, type Settings } from "../../../core/settings/index.ts";
import { seriesOf } from "../../../core/settings/machineSeries.ts";
import { applicableChecksum } from "../../../core/settings/release.ts";
import { type RawSettings, requireValidSettings, STARTER_SETTINGS } from "../../preflight/stackFile.ts";
import { deployedIn } from "../../workflows/stackList.ts";
import {
  type Backend,
  type BackendFlags,
  bucketBackend,
  type StackSearch,
  USE_ANOTHER_STACK,
} from "./backend.ts";
import { type BackupFlags, type BackupGoal, backupGoalOf, pinsDefaultBucket } from "./backups.ts";
import type { Copy } from "./copy.ts";
import { type GitHubFlags, type GitHubGoal, gitHubGoalOf } from "./github.ts";
import { type Checkout, hasLine, isSecret, isSetInFile, type LocalProject } from "./localProject.ts";
import { namedOnCall, recordedOnCall } from "./onCall.ts";

/** The image of a new stack. The setting's default is older, because changing it would replace existing VMs. */
export const NEW_IMAGE = "projects/debian-cloud/global/images/family/debian-13";

/** What `init` is to set up, from its flags and the project's files. */
export interface Goal {
  readonly local: LocalProject;
  readonly project: string;
  readonly backend: Backend;
  /** The checksum in these is a stand-in, and so is a version that is not set, because `init` may still choose both. */
  readonly settings: Settings;
  /** The same settings as a stack file has them, with the file's own checksum. */
  readonly rawSettings: RawSettings;
  /** Whether the stack's file leaves it to `init` to choose a new cluster's release, or to pin its checksum. */
  readonly isReleaseOpen: boolean;
  /** The zones in the stack's file, unless they are those of another region. */
  readonly zones: readonly string[] | undefined;
  /** The region in the stack's file, if `--region` names another one. */
  readonly formerRegion: string | undefined;
  /** Settings that the file of a stack without resources is to get. */
  readonly newSettings: RawSettings;
  /** Whether to create `osLoginServiceAccount` and grant its roles. */
  readonly setsUpOsLogin: boolean;
  /** The bucket that the flags name. Whether the stack gets the default bucket instead depends on its state. */
  readonly backups: BackupGoal | undefined;
  readonly backupAdmin: string | undefined;
  /** Whether the default bucket has to be in the cluster's region. */
  readonly pinsDefaultBucket: boolean;
  /** Those whom `--on-call` names, as `group:EMAIL` or `user:EMAIL`. Empty for `--on-call none`. */
  readonly onCall: readonly string[] | undefined;
  /** Those whom the stack's env file names, if it has a record. */
  readonly recordedOnCall: readonly string[] | undefined;
  /** Whether the workflows deploy the stack, so that its settings change by a pull request. */
  readonly isInWorkflows: boolean;
  readonly github: GitHubGoal | undefined;
  /** With `--from`, which has written the stack's file before the goal is derived from it. */
  readonly copy?: Copy | undefined;
}

export interface Flags extends BackendFlags, BackupFlags, GitHubFlags {
  readonly region?: string;
  readonly osLogin?: boolean;
  readonly onCall?: readonly string[];
}

/**
 * @param checkout the repository's files, if it has the workflows.
 * @throws Error if a flag or a setting is invalid, or if the stack's file belongs to another cluster.
 */
export function goalOf(
  local: LocalProject,
  flags: Flags,
  search: StackSearch = {},
  checkout?: Checkout,
): Goal {
  const { project } = flags;
  if (local.provider.project !== undefined && local.provider.project !== project)
    throw new Error(
      `--project: got ${project}, but Pulumi.${local.stack}.yaml is for ${local.provider.project}. ${USE_ANOTHER_STACK}`,
    );
  const inFile = local.settings.region ?? local.provider.region;
  const region = String(flags.region ?? inFile ?? "us-west1");
  const isMoved = flags.region !== undefined && flags.region !== (local.settings.region ?? "us-west1");
  const zones = isMoved ? undefined : local.settings.zones;
  const loginAccount = `${prefixed(String(local.settings.namePrefix ?? ""), "etcd-ssh")}@${project}.iam.gserviceaccount.com`;
  const newSettings = {
    ...(Object.keys(local.settings).length === 0 ? STARTER_SETTINGS : {}),
    ...(hasLine(local, "image") ? {} : { image: newImageFor(local.settings.machineType) }),
  };
  // The zones are chosen later, once Google has said which ones exist.
  const rawSettings = {
    ...local.settings,
    ...newSettings,
    ...(flags.osLogin && !local.settings.osLoginServiceAccount
      ? { osLoginServiceAccount: loginAccount }
      : {}),
    etcdVersion: local.settings.etcdVersion || STARTER_SETTINGS.etcdVersion,
    region,
    zones: zones ?? [`${region}-b`],
  };
  const settings = requireValidSettings({ ...rawSettings, etcdSha256: "0".repeat(64) });
  const isReleaseOpen = leavesReleaseOpen(local, settings.architecture);
  if (!isReleaseOpen) requireValidSettings(rawSettings);
  if (search.ownStack && (flags.bucket || flags.kmsKey))
    throw new Error(
      `the stack ${local.stack} exists in a backend of your own, and init does not move it. Nothing was changed. Leave out --bucket and --kms-key, or give --stack a new name`,
    );
  const backend = search.ownStack ?? bucketBackend(local, flags, settings.region, search);
  return {
    local,
    project,
    backend,
    settings,
    rawSettings,
    isReleaseOpen,
    zones: zones ? settings.zones : undefined,
    formerRegion: inFile === undefined || inFile === region ? undefined : String(inFile),
    newSettings,
    setsUpOsLogin: flags.osLogin === true,
    github: gitHubGoalOf(local, flags, backend, checkout),
    backups: backupGoalOf(flags, settings.region, "bucket" in backend ? backend.bucket : undefined),
    backupAdmin: flags.backupAdmin,
    pinsDefaultBucket: pinsDefaultBucket(flags, settings.region),
    onCall: namedOnCall(flags.onCall ?? []),
    recordedOnCall: recordedOnCall(local, project),
    isInWorkflows: deployedIn(checkout?.list.value ?? []).includes(local.stack),
  };
}

function newImageFor(machineType: unknown): string {
  const series = seriesOf(String(SETTINGS.machineType.read(machineType ?? "")));
  return series?.architecture === "arm64" ? `${NEW_IMAGE}-arm64` : NEW_IMAGE;
}

/** A checksum, a mirror and a backup each tie the stack to the release in its file. So may a value that `init` cannot read. */
function leavesReleaseOpen(local: LocalProject, architecture: Architecture): boolean {
  const etcdVersion = String(SETTINGS.etcdVersion.read(local.settings.etcdVersion ?? ""));
  const checksum = String(SETTINGS.etcdSha256.read(local.settings.etcdSha256 ?? ""));
  return (
    applicableChecksum(checksum, etcdVersion, architecture) === "" &&
    !["etcdDownloadBaseUrl", "restoreFrom"].some((name) => isSetInFile(local, name)) &&
    !["etcdVersion", "etcdSha256"].some((name) => isSecret(local, name))
  );
}
