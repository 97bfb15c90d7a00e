import { EtcdCluster } from "../../components/etcdCluster.ts";
import { stackSettings } from "../../components/stackSettings.ts";

/** The Pulumi program of the throwaway stack. */
export async function program() {
  return new EtcdCluster("etcd", stackSettings()).outputs();
}
