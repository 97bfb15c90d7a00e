# The stack for the local lab. The provider's settings point at the lab's API, and nothing else differs from a stack
# on Google Cloud. `lab/bin/lab` works on a copy, to which it adds the checksum of its own etcd build.
config:
  gcp:project: etcd-lab
  gcp:region: us-west1
  gcp:zone: us-west1-c
  gcp:computeCustomEndpoint: http://127.0.0.1:8700/compute/v1/
  # Service account calls use this endpoint, not gcp:iamCustomEndpoint.
  gcp:iamBetaCustomEndpoint: http://127.0.0.1:8700/iam/v1/
  gcp:osLoginCustomEndpoint: http://127.0.0.1:8700/oslogin/v1/
  # The lab's API accepts any token. The provider reads the token from a file if one has this name, so use a path that
  # cannot exist.
  gcp:accessToken: /dev/null/lab
  gcp:skipRegionValidation: true
  # The release of Kubernetes The Hard Way. Do not use it on Google Cloud: docs/operate/upgrade.md.
  etcd-on-gce:etcdVersion: 3.4.10
  etcd-on-gce:sshReach: internal
  # As in dev, the cluster is disposable.
  etcd-on-gce:deletionProtection: false
  etcd-on-gce:etcdDownloadBaseUrl: http://10.240.0.1:8701/etcd
