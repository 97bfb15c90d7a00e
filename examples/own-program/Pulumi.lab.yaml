# For the local lab. Its mirror has its own etcd builds, so set `sha256` to the build's checksum: see README.md.
config:
  gcp:project: etcd-lab
  gcp:region: us-west1
  gcp:zone: us-west1-c
  gcp:computeCustomEndpoint: http://127.0.0.1:8700/compute/v1/
  gcp:iamBetaCustomEndpoint: http://127.0.0.1:8700/iam/v1/
  gcp:accessToken: /dev/null/lab
  gcp:skipRegionValidation: true
  own-program:etcdVersion: 3.4.10
  own-program:mirror: http://10.240.0.1:8701/etcd
