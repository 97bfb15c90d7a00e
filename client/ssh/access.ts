import { type IapTarget, tunnelCommand } from "../../core/controller/iapTunnel.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import type { ObservedVm } from "../../core/plan/observed.ts";
import type { Settings } from "../../core/settings/index.ts";

/** How to connect to a controller. `iap` is Google's tunnel; `direct` connects to its address. */
export type Way = "direct" | "bastion" | "iap";

/** Everything that ssh(1) needs to log in to a controller. */
export interface Access {
  readonly way: Way;
  /** The deploy key, in OpenSSH's format. Secret. */
  readonly privateKey: string;
  /** The contents of a known_hosts file, with the pinned keys under the aliases `controller-N` and `bastion`. */
  readonly knownHosts: string;
  /** Where to log in, as `USER@HOST`. */
  readonly target: string;
  /** Extra `-o` options, in addition to those that `withSsh` sets. */
  readonly options: Readonly<Record<string, string>>;
  /** The bastion's own target and port. */
  readonly bastion?: { readonly target: string; readonly port: number };
}

/** A controller, its keys, and the route to it. At most one of `bastion` and `iap` is set. */
export interface Destination {
  readonly controller: string;
  readonly host: string;
  /** See `loginUserOf` in core/controller/login.ts. */
  readonly user: string;
  readonly hostKey: string;
  /** The key that the controller still presents if a run has not finished replacing it. */
  readonly formerHostKey?: string | undefined;
  readonly privateKey: string;
  readonly bastion?:
    | { readonly host: string; readonly port?: number; readonly user: string; readonly hostKey: string }
    | undefined;
  readonly iap?: IapTarget | undefined;
}

/** Builds the ssh(1) options for a destination, with every host key pinned. */
export function accessTo(destination: Destination): Access {
  const { controller, host, user, hostKey, formerHostKey = hostKey, privateKey, bastion, iap } = destination;
  const pinned = [...new Set([hostKey.trim(), formerHostKey.trim()])].map((key) => `${controller} ${key}\n`);
  return {
    way: bastion ? "bastion" : iap ? "iap" : "direct",
    privateKey: `${privateKey.trim()}\n`,
    knownHosts: `${pinned.join("")}${bastion ? `bastion ${bastion.hostKey.trim()}\n` : ""}`,
    target: `${user}@${host}`,
    options: {
      HostKeyAlias: controller,
      // gcloud takes up to 30 s to report that it cannot open the tunnel.
      ...(iap ? { ProxyCommand: tunnelCommand(iap).map(shellQuote).join(" "), ConnectTimeout: "60" } : {}),
    },
    ...(bastion ? { bastion: { target: `${bastion.user}@${bastion.host}`, port: bastion.port ?? 22 } } : {}),
  };
}

/** How the program reaches a VM. The address and the user are those that Google Cloud reports, which may not be the declared ones yet. */
export function accessToVm(
  { sshReach, bastion }: Pick<Settings, "sshReach" | "bastion">,
  { name, ip }: { readonly name: string; readonly ip: string },
  { externalIp, loginUser, zone, project }: ObservedVm,
  { hostKey, privateKey }: Pick<Destination, "hostKey" | "privateKey">,
): Access {
  return accessTo({
    controller: name,
    host: (sshReach === "external" && externalIp) || ip,
    user: loginUser,
    hostKey,
    privateKey,
    bastion,
    iap: sshReach === "iap" ? { name, zone, project } : undefined,
  });
}
