import * as pulumi from "@pulumi/pulumi";
import { readEtcdStack } from "../../components/index.ts";
import { readSettings } from "./controlPlaneSettings.ts";
import { Credentials } from "./credentials.ts";
import { chooseEncryptionKey } from "./encryption.ts";
import { KubeApiserver } from "./kubeApiserver.ts";
import { renderKubeconfig } from "./kubeconfig.ts";
import { readLastRun } from "./lastRun.ts";

/** Runs a kube-apiserver on each controller. They are updated one at a time, so that the API stays available. */
export default async () => {
  const last = await readLastRun();
  const settings = readSettings(last);
  const etcd = await readEtcdStack(settings.etcdStack);
  const credentials = new Credentials("credentials");
  const encryptionKey = pulumi.secret(
    credentials.encryptionKeyPem.apply((pem) => chooseEncryptionKey(settings.encryptionKey, pem, last)),
  );
  let previous: KubeApiserver | undefined;
  for (const [index, address] of etcd.addresses.entries()) {
    previous = new KubeApiserver(`kube-apiserver-${index}`, {
      settings,
      address,
      connection: etcd.connection(index),
      etcd,
      credentials,
      encryptionKey,
      after: previous ? [previous] : [],
    });
  }
  const ready = previous?.ready ?? pulumi.output("");
  const hasWorked = last?.isUnrecorded || last?.encryptionKey !== undefined;
  const servers = etcd.addresses.map((address) => `https://${address}:6443`);
  return {
    apiServers: servers,
    kubernetesVersion: settings.version,
    etcdPrefix: settings.etcdPrefix,
    // The next run insists on this key, so a new one is recorded only once the API servers have started with it. A key
    // that has worked must not wait for them, or a run that skips one, as with `--target`, would erase the record.
    encryptionKey: hasWorked ? encryptionKey : pulumi.secret(ready.apply(() => encryptionKey)),
    adminKubeconfig: pulumi.secret(
      pulumi
        .all([etcd.publicOutputs, credentials.admin.certPem, credentials.admin.keyPem, ready])
        .apply(([{ caCertPem }, cert, key]) => renderKubeconfig(servers[0] ?? "", caCertPem, cert, key)),
    ),
  };
};
