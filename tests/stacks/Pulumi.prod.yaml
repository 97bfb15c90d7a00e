# A production environment: three zones and deletion protection. `init` adds the project: docs/operate/first-cluster.md.
# It needs quota for 12 N2 vCPUs and 360 GB of SSD, more than many new accounts have: docs/operate/production.md.
config:
  gcp:region: us-west1
  etcd-on-gce:region: us-west1
  etcd-on-gce:zones: [us-west1-a, us-west1-b, us-west1-c]
  etcd-on-gce:controllerCount: 3
  etcd-on-gce:machineType: n2-standard-4
  etcd-on-gce:dataDiskType: pd-ssd
  etcd-on-gce:dataDiskSizeGb: 100
  etcd-on-gce:deletionProtection: true
  etcd-on-gce:etcdVersion: 3.6.18
  # Twice the default, which these machines and disks have room for: docs/operate/full-database.md.
  etcd-on-gce:quotaBackendBytes: 4GiB
  # Accept only member certificates on the peer port.
  etcd-on-gce:peerMembersOnly: true
  # Connect from anywhere through an IAP tunnel, using gcloud: docs/operate/networks-and-ssh.md.
  etcd-on-gce:sshReach: iap
  etcd-on-gce:labels:
    environment: prod
