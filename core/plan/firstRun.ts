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
