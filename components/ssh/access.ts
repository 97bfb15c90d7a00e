import { type IapTarget, tunnelCommand } from "../../core/node/iapTunnel";
import { DEPLOY_USER } from "../../core/node/layout";
import { shellQuote } from "../../core/node/shell";

/** How to connect to a controller. `iap` is Google's tunnel; `direct` connects to its address. */
export type Way = "direct" | "bastion" | "iap";

/** All that ssh(1) needs to log in to a controller. */
export interface Access {
  readonly way: Way;
  /** The deploy user's, in OpenSSH's format. Secret. */
  readonly privateKey: string;
  /** Lines of a known_hosts file: pinned keys, by the names `controller-N` and `bastion`. */
  readonly knownHosts: string;
  /** Where to log in, as `USER@HOST`. */
  readonly target: string;
  /** `-o` options besides those of the files. */
  readonly options: Readonly<Record<string, string>>;
  /** The bastion's own target and port. */
  readonly bastion?: { readonly target: string; readonly port: number };
}

/** A controller, its keys, and the route to it. At most one of `bastion` and `iap` is set. */
export interface Destination {
  readonly controller: string;
  readonly host: string;
  readonly hostKey: string;
  readonly privateKey: string;
  readonly bastion?:
    | { readonly host: string; readonly port?: number; readonly user: string; readonly hostKey: string }
    | undefined;
  readonly iap?: IapTarget | undefined;
}

/** Builds the ssh(1) options for a destination, with every host key pinned. */
export function accessTo({ controller, host, hostKey, privateKey, bastion, iap }: Destination): Access {
  return {
    way: bastion ? "bastion" : iap ? "iap" : "direct",
    privateKey: `${privateKey.trim()}\n`,
    knownHosts: `${controller} ${hostKey.trim()}\n${bastion ? `bastion ${bastion.hostKey.trim()}\n` : ""}`,
    target: `${DEPLOY_USER}@${host}`,
    options: {
      HostKeyAlias: controller,
      // gcloud takes up to 30 s to report that it cannot open the tunnel.
      ...(iap ? { ProxyCommand: tunnelCommand(iap).map(shellQuote).join(" "), ConnectTimeout: "60" } : {}),
    },
    ...(bastion ? { bastion: { target: `${bastion.user}@${bastion.host}`, port: bastion.port ?? 22 } } : {}),
  };
}
