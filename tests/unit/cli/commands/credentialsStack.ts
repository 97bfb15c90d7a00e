import { type ClusterOutputs, CONTRACT_VERSION } from "../../../../core/contract/outputs.ts";
import { issue, type KeyPair, LEAF_EXTENSIONS } from "../../../companyPki.ts";

// The state of a stack, for the tests of `credentials` and of the page that uses it.

const URN = "urn:pulumi:prod::infra::";

/** A secret as `pulumi stack export --show-secrets` prints it. */
export const secret = (value: unknown) => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});

/** The outputs of a cluster whose certificates this CA has signed. Every release exports at least these. */
export function outputsSignedBy(ca: KeyPair, { expired = false } = {}) {
  const client = issue(ca, { name: "client", extensions: LEAF_EXTENSIONS, expired });
  const server = issue(ca, { name: "kubernetes", extensions: LEAF_EXTENSIONS });
  const endpoints = ["https://10.7.0.10:2379", "https://10.7.0.11:2379", "https://10.7.0.12:2379"];
  const contract: ClusterOutputs = {
    contractVersion: CONTRACT_VERSION,
    memberList: "1, started, controller-0, https://10.7.0.10:2380, https://10.7.0.10:2379, false",
    members: [{ id: "1", name: "controller-0", peerUrls: [], clientUrls: endpoints, isLearner: false }],
    endpoints,
    clusterToken: "etcd-cluster-0",
    etcdVersion: "3.5.33",
    caCertPem: ca.cert,
    kubernetesCertPem: server.cert,
    kubernetesKeyPem: server.key,
    etcdClientCertPem: client.cert,
    etcdClientKeyPem: client.key,
    certificateExpiry: { "etcd-client": "2099-01-01T00:00:00Z" },
    networkSelfLink: "network",
    subnetSelfLink: "subnet",
  };
  return { ...contract, vmFingerprints: {} };
}

/** The three files that belong to these outputs, by name. */
export const filesOf = (outputs: ClusterOutputs) => ({
  "ca.pem": outputs.caCertPem,
  "client.pem": outputs.etcdClientCertPem,
  "client-key.pem": outputs.etcdClientKeyPem,
});

export const clusterUrn = (name: string) => `${URN}etcd-on-gce:index:EtcdCluster::${name}`;

/** What `pulumi stack export --show-secrets` prints for a stack with these outputs and clusters. */
export function exportOf(outputs: object, clusters = ["etcd"]): string {
  const resources = [
    { urn: `${URN}pulumi:pulumi:Stack::infra-prod`, type: "pulumi:pulumi:Stack", outputs },
    ...clusters.map((name) => ({ urn: clusterUrn(name), type: "etcd-on-gce:index:EtcdCluster" })),
  ];
  return JSON.stringify({ deployment: { resources } });
}
