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
  # The next two are required. Their empty defaults let the program name the value that an existing stack must keep.
  control-plane:etcdPrefix:
    type: string
    default: ""
    description: Required. Where in etcd the API servers keep their objects, such as /example. Other control planes usually use /registry, and two that share a prefix damage each other. Changing it moves no data.
  control-plane:kubernetesVersion:
    type: string
    default: ""
    description: Required. Kubernetes release, MAJOR.MINOR.PATCH.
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
  control-plane:encryptionKey:
    type: string
    default: ""
    description: The key for Kubernetes secrets that were restored from another stack, which exports it under this name. Set it with --secret. By default, the stack generates its own.
  control-plane:serviceCidr:
    type: string
    default: 10.32.0.0/24
    description: Service address range. It must match the etcd stack's serviceCidr, because the certificate from that stack includes the range's first address.
