import { baseName, gcloudJson } from "../gcloud.ts";
import type { Footprint } from "./scenario.ts";

/** A Google Cloud resource that has the run's prefix in its name, or the run's SSH key. */
export interface Leftover {
  readonly name: string;
  /** The gcloud command that deletes it. */
  readonly command: string;
}

/** In the order in which they can be deleted. Cloud NAT is a part of its router. */
const COMPUTE_KINDS = [
  "instances",
  "disks",
  "addresses",
  "firewall-rules",
  "routers",
  "networks subnets",
  "networks",
];

/**
 * Asks Google, not Pulumi's state, for everything that has the run's prefix.
 *
 * @throws Error if a list cannot be read, because then nothing is known.
 */
export async function findLeftovers(footprint: Footprint): Promise<Leftover[]> {
  const lists = await Promise.all([
    ...COMPUTE_KINDS.map((kind) => computeResources(kind, footprint)),
    serviceAccounts(footprint),
    buckets(footprint),
  ]);
  return lists.flat();
}

/** The run's bucket, if the project has it. A bucket of that name in another project is not the run's. */
export async function buckets({ project, bucket }: Footprint): Promise<Leftover[]> {
  const all = await gcloudJson<{ name: string }[]>("storage", "buckets", "list", `--project=${project}`);
  const command = `gcloud storage rm --recursive gs://${bucket} --project=${project}`;
  return all.some(({ name }) => name === bucket) ? [{ name: `gs://${bucket}`, command }] : [];
}

/** The SSH keys of the run's OS Login account. It had none when the run started. */
export async function loginKeys({ project, loginAccount }: Footprint): Promise<Leftover[]> {
  if (!loginAccount) return [];
  // Only the account itself can read or change its profile.
  const flags = [`--impersonate-service-account=${loginAccount}`, `--project=${project}`];
  const { sshPublicKeys = {} } = await gcloudJson<{ sshPublicKeys?: object }>(
    "compute",
    "os-login",
    "describe-profile",
    ...flags,
  );
  return Object.keys(sshPublicKeys).map((fingerprint) => ({
    name: `an SSH key of ${loginAccount}`,
    command: `gcloud compute os-login ssh-keys remove --key=${fingerprint} ${flags.join(" ")}`,
  }));
}

async function computeResources(kind: string, footprint: Footprint): Promise<Leftover[]> {
  type Resource = { readonly name: string; readonly zone?: string; readonly region?: string };
  const project = kind === "firewall-rules" ? footprint.networkProject : footprint.project;
  const all = await gcloudJson<Resource[]>("compute", ...kind.split(" "), "list", `--project=${project}`);
  return all
    .filter(({ name }) => name.startsWith(`${footprint.prefix}-`))
    .map(({ name, zone, region }) => {
      const place = zone ? ` --zone=${baseName(zone)}` : region ? ` --region=${baseName(region)}` : "";
      return { name, command: `gcloud compute ${kind} delete ${name}${place} --project=${project}` };
    });
}

async function serviceAccounts({ project, prefix }: Footprint): Promise<Leftover[]> {
  const all = await gcloudJson<{ email: string }[]>(
    "iam",
    "service-accounts",
    "list",
    `--project=${project}`,
  );
  return all
    .filter(({ email }) => email.startsWith(`${prefix}-`))
    .map(({ email }) => ({
      name: email,
      command: `gcloud iam service-accounts delete ${email} --project=${project}`,
    }));
}
