import type { Settings } from "../settings/index.ts";
import type { Observed } from "./observed.ts";

/**
 * Warns about a first run that cannot reach its controllers, because no machine is inside a network that does not exist
 * yet. It is not a refusal, because the same program may add a peering or a VPN.
 */
export function unreachableNetworkWarning({ last }: Observed, { sshReach, subnetwork }: Settings): string {
  if (last || subnetwork || sshReach !== "internal") return "";
  return (
    'sshReach is "internal", so Pulumi can reach the controllers only from inside the network that this stack creates. ' +
    'From a laptop or CI, the first `pulumi up` times out waiting for SSH. Set sshReach: "iap" to connect from anywhere: ' +
    "docs/operate/networks-and-ssh.md#ssh-access"
  );
}

/** Protection marks a cluster whose data matters. Going without a safeguard is allowed, so only the first run says this. */
export function missingSafeguardsWarning({ last }: Observed, settings: Settings): string {
  if (last || !settings.deletionProtection) return "";
  const missing = [
    ...(settings.backupBucket ? [] : [{ name: "no backups", page: "docs/operate/backup.md#set-it-up" }]),
    ...(settings.alerts ? [] : [{ name: "no alerts", page: "docs/operate/monitoring.md#turn-alerts-on" }]),
  ];
  if (missing.length === 0) return "";
  return (
    `This cluster is protected against deletion, but has ${missing.map(({ name }) => name).join(" and ")}. ` +
    `Later runs do not repeat this warning. To add them, run \`init\` as described in ${missing.map(({ page }) => page).join(" and ")}`
  );
}
