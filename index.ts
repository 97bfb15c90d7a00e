import { EtcdCluster } from "./components/etcdCluster.ts";
import { stackSettings } from "./components/stackSettings.ts";

export default async () => new EtcdCluster("etcd", stackSettings()).outputs();
