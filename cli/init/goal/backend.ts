import { bucketName } from "../../../core/etcd/backup.ts";
import type { Fact } from "../../preflight/fact.ts";
import { exportsOf, PLAIN_EXPORTS, recordedBackend } from "../../stack/envFile.ts";
import type { Goal } from "./goal.ts";
import type { LocalProject } from "./localProject.ts";
import { defaultBucketOf, isRecordedByAnother, neighboursIn, withStackName } from "./neighbours.ts";

const KMS = "gcpkms://";
const KEY_NAME = /^projects\/[\w.:-]+\/locations\/[\w-]+\/keyRings\/[\w-]+\/cryptoKeys\/[\w-]+$/;
const REMOVE_KEY = "delete secretsprovider, encryptedkey, encryptionsalt and all secure values from the file";
export const USE_ANOTHER_STACK = "Nothing was changed. Give --stack with a new name";

/** State in a bucket, with its secrets encrypted by a KMS key. `init` creates whatever is missing. */
export interface BucketBackend {
  readonly bucket: string;
  /** Whether the user chose the bucket's name. Anyone could have taken a name that `init` derives. */
  readonly isBucketChosen: boolean;
  /** Whether the stack has been created before, but neither a flag nor its env file says in which bucket. */
  readonly isBucketGuessed: boolean;
  /** `projects/P/locations/L/keyRings/R/cryptoKeys/K` */
  readonly key: string;
  /** Whether the key comes from a flag or from the stack's file. `init` never creates such a key. */
  readonly isKeyGiven: boolean;
  /** Why nobody can tell whether the default bucket, which this stack is to avoid, has it already. */
  readonly searchFailure?: string | undefined;
}

/** A stack as its backend lists it. */
export interface ListedStack {
  /** The backend's URL. An empty string stands for the backend of `pulumi login`. */
  readonly backendUrl: string;
  /** In Pulumi Cloud, the name may start with an organisation. */
  readonly name: string;
  readonly resources: number;
  readonly isInPulumiCloud: boolean;
}

/** Where the state is kept: in a bucket, or wherever the user has already created the stack. */
export type Backend = BucketBackend | ListedStack;

export interface BackendFlags {
  readonly project: string;
  readonly bucket?: string;
  readonly kmsKey?: string;
  /** The stack that this one is a copy of. */
  readonly from?: string;
}

/** What `init` has found out about the stack before it chooses a backend. */
export interface StackSearch {
  /** The stack, if the user has created it in a backend of their own. */
  readonly ownStack?: ListedStack | undefined;
  /** Why a backend that may have it could not be read. */
  readonly failure?: string | undefined;
  /** The stack in the bucket of {@link sharedBucketToSearch}. */
  readonly inSharedBucket?: Fact<{ readonly resources: number }> | undefined;
}

/**
 * The default bucket, if a stack that looks new might avoid it or the default key. A colleague may have created the stack
 * there since this checkout was updated. A copy is new, and must not wait for a bucket whose region may be down.
 */
export function sharedBucketToSearch(local: LocalProject, flags: BackendFlags): string | undefined {
  const shared = defaultBucketOf(flags.project);
  const looksNew = local.secretsProvider === undefined && flags.from === undefined;
  const isCandidate = bucketName(flags.bucket ?? recordedUrl(local, flags.project) ?? shared) === shared;
  return looksNew && isCandidate && neighboursIn(local, flags.project).length > 0 ? shared : undefined;
}

/** The backend in the stack's env file, unless that names a bucket that `init` has set up for another stack. */
function recordedUrl(local: LocalProject, project: string): string | undefined {
  const url = recordedBackend(local.envFile, project)?.replace(/\/$/, "");
  const isCopied =
    local.secretsProvider === undefined &&
    url?.startsWith(`gs://${defaultBucketOf(project)}`) &&
    isRecordedByAnother(local, project, { bucket: bucketName(url) });
  return isCopied ? undefined : url;
}

/**
 * The backends that may have a stack in Pulumi Cloud or with a passphrase, as after `pulumi new`.
 *
 * @param inShell the backend that the user's shell selects.
 */
export function backendsToSearch(local: LocalProject, flags: BackendFlags, inShell: string): string[] {
  const recorded = recordedBackend(local.envFile, flags.project);
  const hasSign = signOfOwnBackend(local, flags) !== undefined;
  const isInBucket = recorded?.startsWith("gs://") && local.secretsProvider;
  if (!hasSign && (flags.bucket || flags.kmsKey || isInBucket)) return [];
  // Any other backend may have an unrelated stack of the same name.
  if (hasSign && recorded !== undefined) return [recorded];
  // The shell may have another stack's env file, which hides the backend of `pulumi login`.
  const urls = new Set(hasSign ? [inShell, ""] : [inShell]);
  // A bucket has such a stack only with a passphrase. The shell's may be another stack's, in a region that is down.
  return [...urls].filter((url) => hasOtherKey(local) || !url.startsWith("gs://"));
}

/** What suggests that the stack exists in a backend of the user's own. A newcomer's files have no such sign. */
function signOfOwnBackend(local: LocalProject, { project, from }: BackendFlags): string | undefined {
  const { stack, envFile, secretsProvider, provider } = local;
  const recorded = recordedBackend(envFile, project);
  if (hasOtherKey(local)) return `Pulumi.${stack}.yaml is encrypted with ${secretsProvider}`;
  if (recorded !== undefined && !recorded.startsWith("gs://"))
    return `Pulumi.${stack}.env says that the state is in ${recorded || "the backend of `pulumi login`"}`;
  // `init` writes the env file before it sets the project, except in a copy. A KMS key leads to the stack's bucket.
  const isByHand = recorded === undefined && from === undefined && secretsProvider === undefined;
  return isByHand && provider.project !== undefined
    ? `Pulumi.${stack}.yaml sets gcp:project, which init would set itself for a new stack`
    : undefined;
}

/** A second stack of this name would take over the files, and hide the running cluster. */
function requireNoSign(local: LocalProject, flags: BackendFlags, { failure }: StackSearch): void {
  const sign = signOfOwnBackend(local, flags);
  if (!sign) return;
  const toCreate = hasOtherKey(local) ? REMOVE_KEY : "give --bucket with a name for its state's bucket";
  throw new Error(
    `${sign}, so the stack ${local.stack} may exist already, but init could not find it${failure ? `: ${failure}` : "."}\n` +
      `Nothing was changed. Run \`pulumi login\` for its backend, or name that in Pulumi.${local.stack}.env, and run init again. If there is no such stack, ${toCreate}`,
  );
}

/** Every backend but Pulumi Cloud records a key in the stack's file. Without one, the stack is another checkout's. */
export function isOwnStack(local: LocalProject, stack: ListedStack): boolean {
  return stack.isInPulumiCloud || hasOtherKey(local);
}

function hasOtherKey({ secretsProvider }: LocalProject): boolean {
  return secretsProvider !== undefined && !secretsProvider.startsWith(KMS);
}

/**
 * A new stack gets the default bucket and key, unless another stack has them. Anyone with access to one of the stacks could
 * then read the other's secrets.
 *
 * @throws Error if a flag is invalid, or would take an existing stack away from its state or its key.
 */
export function bucketBackend(
  local: LocalProject,
  flags: BackendFlags,
  region: string,
  search: StackSearch,
): BucketBackend {
  const { inSharedBucket } = search;
  const { project } = flags;
  const defaultBucket = defaultBucketOf(project);
  const defaultKey = `projects/${project}/locations/${region}/keyRings/pulumi/cryptoKeys/etcd`;
  const [ownBucket, ownKey] = [
    withStackName(defaultBucket, local.stack),
    withStackName(defaultKey, local.stack),
  ];
  const isNew = local.secretsProvider === undefined && !inSharedBucket?.value;
  // Even if no stack uses the default bucket any more, it may still exist in the region from which a copy is to escape.
  const isCopyInProject = flags.from !== undefined && neighboursIn(local, project).length > 0;
  const avoidsBucket =
    isNew && (isCopyInProject || isRecordedByAnother(local, project, { bucket: defaultBucket }));
  const avoidsKey = isNew && isRecordedByAnother(local, project, { key: defaultKey });
  const url = recordedUrl(local, project);
  const recorded = url?.startsWith("gs://") ? url : undefined;
  const bucket = bucketName(flags.bucket ?? recorded ?? (avoidsBucket ? ownBucket : defaultBucket));
  if (!/^[a-z0-9][-_.a-z0-9]{1,61}[a-z0-9]$/.test(bucket))
    throw new Error(
      `--bucket: got ${JSON.stringify(bucket)}; give a bucket's name, such as ${defaultBucket}`,
    );
  if (flags.bucket === undefined && !inSharedBucket?.value) requireNoSign(local, flags, search);
  const givenKey = givenKeyOf(local, flags);
  // Pointing the env file at another bucket would hide the stack's state, and the cluster with it.
  if (local.secretsProvider !== undefined && url && url !== `gs://${bucket}`)
    throw new Error(
      `--bucket: got ${bucket}, but the state of stack ${local.stack} is in ${url}. ${USE_ANOTHER_STACK}`,
    );
  const isUnreadable =
    local.envFile.includes("PULUMI_BACKEND_URL=") && !("PULUMI_BACKEND_URL" in exportsOf(local.envFile));
  if (local.secretsProvider !== undefined && flags.bucket !== undefined && isUnreadable)
    throw new Error(
      `--bucket: init cannot tell from Pulumi.${local.stack}.env whether the state of stack ${local.stack} is in ${bucket}. Nothing was changed. ${PLAIN_EXPORTS}`,
    );
  return {
    bucket,
    isBucketChosen: flags.bucket !== undefined || ![defaultBucket, ownBucket].includes(bucket),
    isBucketGuessed: local.secretsProvider !== undefined && flags.bucket === undefined && !recorded,
    key: givenKey ?? (avoidsKey ? ownKey : defaultKey),
    isKeyGiven: givenKey !== undefined,
    searchFailure:
      bucket === ownBucket && inSharedBucket?.state === "unreadable" ? inSharedBucket.reason : undefined,
  };
}

export function secretsProviderOf({ key }: BucketBackend): string {
  return `${KMS}${key}`;
}

/** The stack's name as its backend knows it. */
export function stackName({ backend, local }: Goal): string {
  return "bucket" in backend ? local.stack : backend.name;
}

/** The environment variables that point Pulumi at the stack's backend. */
export function backendVariables(backend: Backend): Record<string, string> {
  return "bucket" in backend
    ? // Pulumi uploads the whole state after every step.
      { PULUMI_BACKEND_URL: `gs://${backend.bucket}`, PULUMI_DIY_BACKEND_GZIP: "true" }
    : // An empty URL overrides that of another stack's env file, and selects the backend of `pulumi login`.
      { PULUMI_BACKEND_URL: backend.backendUrl };
}

export function partsOfKey(key: string) {
  const [, project = "", , location, , ring, , id] = key.split("/");
  return { project, location, ring, id, place: [`--location=${location}`, `--project=${project}`] };
}

function givenKeyOf(
  { stack, secretsProvider, provider }: LocalProject,
  flags: BackendFlags,
): string | undefined {
  const flag = flags.kmsKey?.replace(KMS, "");
  if (flag !== undefined && !KEY_NAME.test(flag))
    throw new Error(
      `--kms-key: got ${JSON.stringify(flags.kmsKey)}; write projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY`,
    );
  if (secretsProvider === undefined) return flag;
  const key = secretsProvider.replace(KMS, "");
  // A file without a project, and with the key of another one, was copied from another stack.
  const isThisStacks = provider.project !== undefined || key.startsWith(`projects/${flags.project}/`);
  if (KEY_NAME.test(key) && (flag ? flag === key : isThisStacks)) return key;
  // `pulumi stack init` would replace the key in the file, and the existing stack could no longer read its secrets.
  throw new Error(
    `Pulumi.${stack}.yaml belongs to a stack that is encrypted with ${secretsProvider}. ${USE_ANOTHER_STACK}. To use that stack, \`pulumi login\` to its backend, and leave out --bucket and --kms-key. If it no longer exists, ${REMOVE_KEY}`,
  );
}
