import { declareControllers, initialCluster } from "../../../../core/etcd/topology.ts";
import type { TestNode } from "./node.ts";
import type { Certificates } from "./pki.ts";

interface Member {
  readonly id: string;
  readonly name: string;
  readonly ip: string;
}

/** The default cluster's members, with the IDs that etcd derives from their URLs and the token. */
export const SEED = [
  { id: "f98dc20bce6225a0", name: "controller-0", ip: "10.240.0.10" },
  { id: "ffed16798470cab5", name: "controller-1", ip: "10.240.0.11" },
  { id: "3a57933972cb5131", name: "controller-2", ip: "10.240.0.12" },
] as const satisfies readonly Member[];

/** The `members` option for this many controllers. */
export function declaredMembers(count = 3): string {
  return initialCluster(declareControllers(count, ["us-west1-c"]));
}

/** Formats a member as `etcdctl member list` prints it. */
function memberLine({ id, name, ip }: Member): string {
  return `${id}, started, ${name}, https://${ip}:2380, https://${ip}:2379, false\n`;
}

/** Makes the node's etcdctl see the default cluster, with controller-1 as the leader. */
export function setCluster(node: TestNode): void {
  node.write("/fake/cluster/members", SEED.map(memberLine).join(""));
  node.write("/fake/cluster/leader", `${SEED[1].id}\n`);
  node.write("/fake/cluster/self", `${node.ip}\n`);
}

/**
 * What another member was started with: the CA bundle that it trusts until it restarts, and the certificate
 * that it serves. Without it, any certificate passes there.
 */
export function setCertificates(
  node: TestNode,
  ip: string,
  { ca, cert }: Pick<Certificates, "ca" | "cert">,
): void {
  node.write(`/fake/cluster/trusts@${ip}`, ca);
  node.write(`/fake/cluster/served@${ip}`, cert);
}
