import { shellQuote } from "../../core/controller/shell";

const ENVIRONMENT = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "ETCDCTL_API=3"];

const FLAGS = [
  "--endpoints=https://127.0.0.1:2379",
  "--cacert=/etc/etcd/ca.pem",
  "--cert=/etc/etcd/kubernetes.pem",
  "--key=/etc/etcd/kubernetes-key.pem",
];

/** The shell command that runs etcdctl on a controller, with the flags of Kubernetes The Hard Way's verification. */
export function etcdctlCommand(words: readonly string[]): string {
  // sudo may pass on /etc/environment. A proxy from there would get the calls to the other members, and etcdctl exits if
  // one of its flags is also set as a variable. So etcdctl starts with an empty environment.
  return ["sudo", "env", "-i", ...ENVIRONMENT, "etcdctl", ...FLAGS, ...words].map(shellQuote).join(" ");
}
