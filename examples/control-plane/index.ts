import * as pulumi from "@pulumi/pulumi";
import { readEtcdStack } from "../../components/index.ts";
import { readSettings } from "./controlPlaneSettings.ts";
import { Credentials } from "./credentials.ts";
import { KubeApiserver } from "./kubeApiserver.ts";
import { renderKubeconfig } from "./kubeconfig.ts";

/** Runs a kube-apiserver on each controller. They are updated one at a time, so that the API stays available. */
export default async () => {
  const settings = readSettings();
  const etcd = await readEtcdStack(settings.etcdStack);
  const credentials = new Credentials("credentials");
  let previous: KubeApiserver | undefined;
  for (const [index, address] of etcd.addresses.entries()) {
    previous = new KubeApiserver(`kube-apiserver-${index}`, {
      settings,
      address,
      count: etcd.addresses.length,
      connection: etcd.connection(index),
      etcd,
      credentials,
      after: previous ? [previous] : [],
    });
  }
  const ready = previous?.ready ?? pulumi.output("");
  const servers = etcd.addresses.map((address) => `https://${address}:6443`);
  return {
    apiServers: servers,
    adminKubeconfig: pulumi.secret(
      pulumi
        .all([etcd.publicOutputs, credentials.admin.certPem, credentials.admin.keyPem, ready])
        .apply(([{ caCertPem }, cert, key]) => renderKubeconfig(servers[0] ?? "", caCertPem, cert, key)),
    ),
  };
};
