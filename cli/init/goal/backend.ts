import { bucketName } from "../../../core/etcd/backup.ts";
import { exportsOf, PLAIN_EXPORTS, recordedBackend } from "../../stack/envFile.ts";
import type { Goal } from "./goal.ts";
import type { LocalProject } from "./localProject.ts";

const KMS = "gcpkms://";
const KEY_NAME = /^projects\/[\w.:-]+\/locations\/[\w-]+\/keyRings\/[\w-]+\/cryptoKeys\/[\w-]+$/;
export const USE_ANOTHER_STACK = "Nothing was changed. Give --stack with a new name";

/** State in a bucket, with its secrets encrypted by a KMS key. `init` creates whatever is missing. */
export interface BucketBackend {
  readonly bucket: string;
  /** Whether the user chose the bucket's name. Anyone could have taken the default name. */
  readonly isBucketChosen: boolean;
  /** Whether the stack has been created before, but neither a flag nor its env file says in which bucket. */
  readonly isBucketGuessed: boolean;
  /** `projects/P/locations/L/keyRings/R/cryptoKeys/K` */
  readonly key: string;
  /** Whether the key comes from a flag or from the stack's file. `init` never creates such a key. */
  readonly isKeyGiven: boolean;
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
}

/**
 * The backends that may have a stack in Pulumi Cloud or with a passphrase, as after `pulumi new`.
 *
 * @param inShell the backend that the user's shell selects.
 */
export function backendsToSearch(local: LocalProject, flags: BackendFlags, inShell: string): string[] {
  const recorded = recordedBackend(local.envFile, flags.project);
  const isInBucket = recorded?.startsWith("gs://") && !hasOtherKey(local);
  if (flags.bucket || flags.kmsKey || (isInBucket && local.secretsProvider)) return [];
  return [...new Set([...(recorded === undefined || isInBucket ? [] : [recorded]), inShell])];
}

/** Every backend but Pulumi Cloud records a key in the stack's file. Without one, the stack is another checkout's. */
export function isOwnStack(local: LocalProject, stack: ListedStack): boolean {
  return stack.isInPulumiCloud || hasOtherKey(local);
}

function hasOtherKey({ secretsProvider }: LocalProject): boolean {
  return secretsProvider !== undefined && !secretsProvider.startsWith(KMS);
}

/** @throws Error if a flag is invalid, or would take an existing stack away from its state or its key. */
export function bucketBackend(local: LocalProject, flags: BackendFlags, region: string): BucketBackend {
  const defaultBucket = `${flags.project}-pulumi`;
  const url = recordedBackend(local.envFile, flags.project)?.replace(/\/$/, "");
  const recorded = url?.startsWith("gs://") ? url : undefined;
  const bucket = bucketName(flags.bucket ?? recorded ?? defaultBucket);
  if (!/^[a-z0-9][-_.a-z0-9]{1,61}[a-z0-9]$/.test(bucket))
    throw new Error(
      `--bucket: got ${JSON.stringify(bucket)}; give a bucket's name, such as ${defaultBucket}`,
    );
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
    isBucketChosen: flags.bucket !== undefined || bucket !== defaultBucket,
    isBucketGuessed: local.secretsProvider !== undefined && flags.bucket === undefined && !recorded,
    key: givenKey ?? `projects/${flags.project}/locations/${region}/keyRings/pulumi/cryptoKeys/etcd`,
    isKeyGiven: givenKey !== undefined,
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
    `Pulumi.${stack}.yaml belongs to a stack that is encrypted with ${secretsProvider}. ${USE_ANOTHER_STACK}. To use that stack, \`pulumi login\` to its backend, and leave out --bucket and --kms-key. If it no longer exists, delete secretsprovider, encryptedkey, encryptionsalt and all secure values from the file`,
  );
}
