import { IAP_SOURCE_RANGE } from "../etcd/topology.ts";
import { contentHash } from "./contentHash.ts";

/** Identifies a VM for an IAP tunnel. */
export interface IapTarget {
  readonly name: string;
  readonly zone: string;
  readonly project: string;
}

/** Where the program listens for Pulumi's connections to VMs that are reached through IAP. */
export const LOOPBACK = "127.0.0.1";

// The ports stay below the ephemeral range for outgoing connections, which begins at 32768.
const FIRST_PORT = 20_000;
const STACKS = 1_000;
/** One for each of seven controllers. The eighth is unused, but dropping it would move every stack's ports. */
const SLOTS = 8;

/**
 * Returns a port that is the same in every run of a stack. A different port would change every Command's connection.
 */
export function tunnelPort(stack: string, slot: number): number {
  const place = Number.parseInt(contentHash([stack]).slice(0, 8), 16) % STACKS;
  return FIRST_PORT + place * SLOTS + slot;
}

/** The command that carries one connection to a VM's SSH port on its stdin and stdout. */
export function tunnelCommand({ name, zone, project }: IapTarget): string[] {
  const where = [`--zone=${zone}`, `--project=${project}`];
  // `--verbosity=error` hides the warning about NumPy that gcloud prints at every start.
  return [
    "gcloud",
    "compute",
    "start-iap-tunnel",
    name,
    "22",
    "--listen-on-stdin",
    ...where,
    "--verbosity=error",
  ];
}

/** What gcloud, or the shell that cannot find it, prints for each cause of a failed tunnel. The first match applies. */
const CAUSES = [
  [/ENOENT|gcloud: (command )?not found|not found: gcloud|gcloud: No such file/, "no-gcloud"],
  [/auth login|reauth/i, "gcloud-login"],
  [/SERVICE_DISABLED|has not been used/, "iap-disabled"],
  [/\b4033\b|status 40\d/, "iap-denied"],
  [/\b4047\b/, "vm-not-found"],
  [/\b4003\b/, "port-silent"],
] as const;

export type TunnelCause = (typeof CAUSES)[number][1];

/** @param stderr gcloud's error output. Its exit code is of no use, because it is 0 whatever happens. */
export function tunnelCause(stderr: string): TunnelCause | undefined {
  return CAUSES.find(([pattern]) => pattern.test(stderr))?.[1];
}

const FIXES: Readonly<Record<TunnelCause, (to: IapTarget) => string>> = {
  "no-gcloud": () => "install gcloud, https://cloud.google.com/sdk/docs/install, and run `gcloud auth login`",
  "gcloud-login": () => "run `gcloud auth login`",
  "iap-disabled": ({ project }) => `run \`gcloud services enable iap.googleapis.com --project=${project}\``,
  "iap-denied": ({ project }) =>
    `the role is missing, or needs a few minutes to propagate: \`gcloud projects add-iam-policy-binding ${project} --role=roles/iap.tunnelResourceAccessor --member=user:YOU\``,
  "vm-not-found": ({ name, zone, project }) =>
    `does the VM exist, and is it running? \`gcloud compute instances describe ${name} --zone=${zone} --project=${project}\``,
  "port-silent": ({ name, zone, project }) =>
    `port 22 does not answer: is the VM running, and does a firewall rule block ${IAP_SOURCE_RANGE}? \`gcloud compute instances network-interfaces get-effective-firewalls ${name} --zone=${zone} --project=${project}\``,
};

/** Explains a failed tunnel in one sentence, with the fix. */
export function tunnelProblem(stderr: string, to: IapTarget): string {
  const cause = tunnelCause(stderr);
  const words = /^.*(?:ERROR|ENOENT).*$/m.exec(stderr)?.[0] ?? "gcloud printed no error";
  return `${cause ? FIXES[cause](to) : "can this machine reach tunnel.cloudproxy.app?"} (${words.trim()})`;
}
