import { IAP_TUNNEL_GID } from "../../../lab/hosts/names.ts";
import type { Lab } from "./lab.ts";

/**
 * Treats the lab's engine and command-line tool like a laptop outside the VPC: from now on, only the IAP tunnel can
 * reach port 22 of these addresses.
 */
export async function allowSshOnlyThroughIap(lab: Lab, addresses: readonly string[]): Promise<void> {
  const rule = `ip daddr { ${addresses.join(", ")} } tcp dport 22 meta skgid != ${IAP_TUNNEL_GID} reject with tcp reset`;
  await lab.inNetwork([
    "nft",
    `table ip outside_vpc { chain output { type filter hook output priority 0; ${rule}; }; }`,
  ]);
}
