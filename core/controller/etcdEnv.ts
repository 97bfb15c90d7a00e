import { MEMBER_NAME } from "../etcd/certificates.ts";
import { INITIAL_CLUSTER_TOKEN } from "../etcd/topology.ts";
import { isOlderThan, parseVersion } from "../etcd/version.ts";

/** The settings that affect a member's configuration. */
interface EtcdEnvInput {
  readonly etcdVersion: string;
  readonly architecture: "amd64" | "arm64";
  readonly quotaBackendBytes: number;
  readonly peerMembersOnly: boolean;
  /** Only the number of ranges matters, so they may be outputs. */
  readonly metricsSourceRanges: readonly unknown[];
  readonly etcdFlags: Readonly<Record<string, string>>;
}

/**
 * Renders /etc/etcd/etcd.env, which etcd.service reads. The unit file itself is the same for every cluster.
 *
 * The flags from Kubernetes The Hard Way are in the unit file, and take their values from variables without the `ETCD_`
 * prefix. Everything else is set through etcd's own `ETCD_*` variables. etcd refuses to start if a flag is set both
 * ways.
 */
export function renderEtcdEnv(input: EtcdEnvInput): string {
  const version = parseVersion(input.etcdVersion);
  if (!version)
    throw new Error(`etcdVersion: got ${JSON.stringify(input.etcdVersion)}; write MAJOR.MINOR.PATCH`);
  // The firewall decides who can reach this port. The line does not include the ranges, and stays on loopback while
  // there are none, so only turning metrics on or off restarts the members.
  const metricsAddress = input.metricsSourceRanges.length > 0 ? "0.0.0.0" : "127.0.0.1";
  const lines = [
    `INITIAL_CLUSTER_TOKEN=${INITIAL_CLUSTER_TOKEN}`,
    `ETCD_QUOTA_BACKEND_BYTES=${input.quotaBackendBytes}`,
    // Kept outside the client port so that a probe needs no client certificate.
    `ETCD_LISTEN_METRICS_URLS=http://${metricsAddress}:2381`,
    "ETCD_LOGGER=zap",
  ];
  // Pre-vote, the default from 3.5 on, keeps a returning member from forcing a leader election.
  if (isOlderThan(version, "3.5.0")) lines.push("ETCD_PRE_VOTE=true");
  if (input.architecture === "arm64" && isOlderThan(version, "3.5.0")) {
    lines.push("ETCD_UNSUPPORTED_ARCH=arm64");
  }
  if (input.peerMembersOnly) lines.push(`ETCD_PEER_CERT_ALLOWED_CN=${MEMBER_NAME}`);
  // systemd prefers this file to the unit's drop-in, so these override the defaults in advisedFlags.ts.
  for (const [flag, value] of Object.entries(input.etcdFlags))
    lines.push(`ETCD_${flag.toUpperCase().replaceAll("-", "_")}=${value}`);
  return `${lines.join("\n")}\n`;
}
