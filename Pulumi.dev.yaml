# A small and cheap environment. `init` adds the project: docs/operate/first-cluster.md.
config:
  gcp:region: us-west1
  etcd-on-gce:region: us-west1
  etcd-on-gce:controllerCount: 3
  etcd-on-gce:machineType: e2-medium
  etcd-on-gce:dataDiskType: pd-balanced
  etcd-on-gce:dataDiskSizeGb: 10
  # Let `pulumi destroy` delete this cluster. Remove this line if its data matters.
  etcd-on-gce:deletionProtection: false
  # Keep this the same as in prod, so that dev tests what prod runs.
  etcd-on-gce:etcdVersion: 3.6.18
  # Accept only member certificates on the peer port.
  etcd-on-gce:peerMembersOnly: true
  # Connect from anywhere through an IAP tunnel, using gcloud: docs/operate/networks-and-ssh.md.
  etcd-on-gce:sshReach: iap
  etcd-on-gce:labels:
    environment: dev
