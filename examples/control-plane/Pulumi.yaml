name: control-plane
description: Runs kube-apiserver on the controllers of an etcd-on-gce stack, using only that stack's outputs.
main: index.ts
runtime:
  name: nodejs
  options:
    typescript: false
config:
  control-plane:etcdStack:
    type: string
    default: ""
    description: The etcd stack, as ORGANIZATION/etcd-on-gce/STACK. By default, the one with the same name as this stack.
  control-plane:kubernetesVersion:
    type: string
    default: 1.33.4
    description: Kubernetes release, MAJOR.MINOR.PATCH.
  control-plane:architecture:
    type: string
    default: amd64
    description: CPU architecture of the controllers, amd64 or arm64.
  control-plane:downloadBaseUrl:
    type: string
    default: https://dl.k8s.io
    description: Where the controllers download kube-apiserver from. A mirror must have the official directory layout.
  control-plane:kubeApiserverSha256:
    type: string
    description: SHA-256 checksum of the binary, from DOWNLOAD_BASE_URL/vVERSION/bin/linux/ARCHITECTURE/kube-apiserver.sha256.
  control-plane:encryptSecrets:
    type: boolean
    default: true
    description: Whether Kubernetes secrets are encrypted in etcd. If running API servers do not have the key yet, set this to false for one `up` first.
  control-plane:serviceCidr:
    type: string
    default: 10.32.0.0/24
    description: Service address range. It must match the etcd stack's serviceCidr, because the certificate from that stack includes the range's first address.
