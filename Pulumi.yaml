name: etcd-on-gce
description: A TLS-secured etcd cluster for a Kubernetes control plane on Google Compute Engine.
main: index.ts
requiredPulumiVersion: ">=3.248.0"
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --require ./components/engine/compileCache.js
config:
  controllerCount:
    default: 3
    description: "Number of controllers, the VMs that each run one etcd member: 1, 3, 5 or 7. Their addresses start at the tenth address of subnetCidr."
  region:
    default: us-west1
    description: Compute Engine region of the subnet, the addresses and all controllers.
  zones:
    default: [us-west1-a, us-west1-b, us-west1-c]
    description: Zones of that region. Controllers are assigned to them round-robin.
  namePrefix:
    default: ""
    description: Prefix for all resource names, as in `dev-controller-0`. Use it to run a second cluster in the same Google Cloud project.
  networkName:
    default: kubernetes-the-hard-way
    description: Name of the VPC network to create. Firewall rules are named after it.
  subnetName:
    default: kubernetes
    description: Name of the subnet to create.
  subnetwork:
    default: ""
    description: An existing subnet to use instead of creating a network. It may belong to a Shared VPC. subnetCidr must lie within its range.
  subnetCidr:
    default: 10.240.0.0/24
    description: Address range of the subnet. It must not overlap with a peered network.
  subnetFlowLogs:
    default: none
    description: "VPC Flow Logs on the subnet that the program creates: none, essential (samples 10% of flows), light (50%) or comprehensive (all). The organisation policy compute.requireVpcFlowLogs uses the same names."
  machineType:
    default: e2-standard-2
    description: Machine type of all controllers. Its series determines the CPU architecture and the boot disk type.
  image:
    default: projects/debian-cloud/global/images/family/debian-12
    description: Boot image or image family.
  bootDiskSizeGb:
    default: 20
    description: Boot disk size in GB, 10 to 2048.
  dataDiskType:
    default: pd-ssd
    description: "Data disk type: pd-ssd, pd-balanced or hyperdisk-balanced. The machine series must support it."
  dataDiskSizeGb:
    default: 50
    description: Data disk size in GB, 10 to 2048.
  diskKmsKey:
    default: ""
    description: Cloud KMS key that encrypts the boot and data disks (CMEK), instead of a Google-managed key.
  canIpForward:
    default: true
    description: Allow the VMs to route pod traffic, as in Kubernetes The Hard Way. etcd does not need this.
  serviceAccountEmail:
    default: ""
    description: An existing service account for the VMs. By default, the program creates one that has no roles.
  acceptDataLoss:
    default: ""
    description: Confirms one change that deletes data disks. The error that refuses the change prints the value to set.
  labels:
    default: {}
    description: Labels for the VMs, disks and addresses. Keys and values have up to 63 lowercase letters, digits, `_` and `-`. Quote numbers in the stack file, or 0815 becomes 815.
  networkTags:
    default: []
    description: Extra network tags for the VMs, to select them in your own firewall rules and routes.
  vmMetadata:
    default: {}
    description: Extra metadata for the VMs, such as `owner=platform-team`. The values are not secret. Keys that the program sets itself are refused.
  deletionProtection:
    default: true
    description: Protect the VMs, data disks and active CA's key in Pulumi, the VMs also in Compute Engine, and the whole cluster from `pulumi destroy`.
  etcdVersion:
    default: ""
    description: etcd version, as MAJOR.MINOR.PATCH of 3.4, 3.5, 3.6 or 3.7. Required. For a new cluster, use 3.6.18 or a later patch release. Upgrade an existing cluster from 3.4 to 3.5.37 first.
  etcdDownloadBaseUrl:
    default: https://github.com/etcd-io/etcd/releases/download
    description: "Where the controllers download etcd from: an http, https or `gs://` URL with the same layout as the official releases. Credentials in it, as in `https://USER:PASSWORD@…`, are kept secret."
  etcdSha256:
    default: ""
    description: SHA-256 checksum of the release tarball, or the tarball's whole line of `SHA256SUMS`. Needed only for a version that the program has no checksum for, or for your own build. A line that names the official tarball of another version or architecture counts as not set.
  quotaBackendBytes:
    default: 2147483648
    description: Maximum size of etcd's database, 64 MiB to 8 GiB.
  etcdFlags:
    default: {}
    description: "Extra etcd flags, as a map. Allowed: auto-compaction-retention, cipher-suites, election-timeout, heartbeat-interval, log-level, max-request-bytes, max-txn-ops, metrics, snapshot-count, tls-min-version."
  backupBucket:
    default: ""
    description: Name of an existing Cloud Storage bucket for regular backups.
  backupIntervalMinutes:
    default: 60
    description: "Minutes between two backups to backupBucket: 15, 30 or 60."
  restoreFrom:
    default: ""
    description: gs:// URL of a backup to restore. It replaces the data of all members, once. etcd must be stopped and disabled on all of them.
  alerts:
    default: false
    description: Have the controllers report their health to Cloud Monitoring every minute, for the alert policies that `init` creates.
  certKeyAlgorithm:
    default: ECDSA
    description: "Key algorithm for leaf certificates and for CAs created from now on: ECDSA (P-256) or RSA (2048 bits)."
  certValidityHours:
    default: 87600
    description: Lifetime of each leaf certificate, in hours. A certificate also stops working when its CA expires.
  certEarlyRenewalHours:
    default: 720
    description: "`pulumi up` renews a leaf certificate that expires within this many hours."
  caValidityHours:
    default: 87600
    description: Lifetime of CAs created from now on, in hours.
  caTrusted:
    default: [1]
    description: "The numbers (generations) of the CAs that members and clients trust: one, or two during a rotation."
  caActive:
    default: 1
    description: The generation of the CA that signs the leaf certificates.
  caCertificates:
    default: {}
    description: Your own CA certificates in PEM format, by generation, such as `ca-2`. The program creates a CA for each trusted generation that is not listed here.
  caPrivateKeys:
    default: {}
    description: The private keys of caCertificates in PEM format, under the same names. Set them with `--secret`. Only the active CA needs one.
  memberDnsNames:
    default: []
    description: Extra DNS names for the members' certificates. `%d` stands for the controller's number, as in `etcd-%d.example.com`. You create the DNS records.
  peerMembersOnly:
    default: false
    description: Accept only member certificates on the peer port, instead of any certificate that the CA has signed.
  exportCaKey:
    default: false
    description: Export the active CA's private key as a secret output. Anyone with this key can issue certificates with full access to etcd.
  exportSshAccess:
    default: false
    description: Export each controller's SSH connection details, including the deploy key, as a secret output. Needed to run a control plane on the controllers.
  extraSans:
    default: []
    description: Extra DNS names and IPv4 addresses for the `kubernetes` certificate, which the API servers serve.
  podCidr:
    default: 10.200.0.0/16
    description: Pod address range. Pods may reach kube-apiserver on the controllers, port 6443.
  serviceCidr:
    default: 10.32.0.0/24
    description: Kubernetes service address range. Its first address is added to the `kubernetes` certificate.
  apiServerSourceRanges:
    default: []
    description: Address ranges that may reach etcd's client port 2379, for API servers that do not run on the controllers.
  metricsSourceRanges:
    default: []
    description: Address ranges that may scrape etcd's metrics on port 2381.
  sshSourceRanges:
    default: [35.235.240.0/20]
    description: Address ranges that may reach port 22, in addition to subnetCidr. The default is Google's range for IAP.
  sshDialErrorLimit:
    default: 60
    description: Number of failed SSH connection attempts before a step fails. 60 attempts take 4.5 minutes if the port is closed, and 10 minutes if nothing answers.
  bastion:
    default: {}
    description: "The jump host for `sshReach: bastion`, as a map with host, user, hostKey and an optional port."
  osLoginServiceAccount:
    default: ""
    description: Turns on OS Login. Pulumi and the command-line tool then log in as this existing service account, and the VMs have no SSH key in their metadata.
