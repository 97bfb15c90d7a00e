/** Pulumi's tokens, each with the Terraform type that it wraps. */
export interface Tokens {
  readonly resources: Readonly<Record<string, string>>;
  readonly lookUps: Readonly<Record<string, string>>;
}

/** What the program uses of each provider. */
export const TOKENS = {
  gcp: {
    resources: {
      "gcp:compute/network:Network": "google_compute_network",
      "gcp:compute/subnetwork:Subnetwork": "google_compute_subnetwork",
      "gcp:compute/firewall:Firewall": "google_compute_firewall",
      "gcp:compute/router:Router": "google_compute_router",
      "gcp:compute/routerNat:RouterNat": "google_compute_router_nat",
      "gcp:compute/address:Address": "google_compute_address",
      "gcp:compute/disk:Disk": "google_compute_disk",
      "gcp:compute/instance:Instance": "google_compute_instance",
      "gcp:serviceaccount/account:Account": "google_service_account",
      "gcp:serviceaccount/iAMMember:IAMMember": "google_service_account_iam_member",
      "gcp:oslogin/sshPublicKey:SshPublicKey": "google_os_login_ssh_public_key",
    },
    lookUps: {
      "gcp:compute/getInstance:getInstance": "google_compute_instance",
      "gcp:compute/getInstanceSerialPort:getInstanceSerialPort": "google_compute_instance_serial_port",
      "gcp:compute/getDisk:getDisk": "google_compute_disk",
      "gcp:compute/getNetwork:getNetwork": "google_compute_network",
      "gcp:compute/getSubnetwork:getSubnetwork": "google_compute_subnetwork",
      "gcp:compute/getImage:getImage": "google_compute_image",
      "gcp:compute/getMachineTypes:getMachineTypes": "google_compute_machine_types",
      "gcp:compute/getZones:getZones": "google_compute_zones",
      "gcp:organizations/getClientConfig:getClientConfig": "google_client_config",
      "gcp:serviceaccount/getAccount:getAccount": "google_service_account",
    },
  },
  tls: {
    resources: {
      "tls:index/privateKey:PrivateKey": "tls_private_key",
      "tls:index/certRequest:CertRequest": "tls_cert_request",
      "tls:index/selfSignedCert:SelfSignedCert": "tls_self_signed_cert",
      "tls:index/locallySignedCert:LocallySignedCert": "tls_locally_signed_cert",
    },
    lookUps: {},
  },
} as const satisfies Record<string, Tokens>;

export type PluginName = keyof typeof TOKENS;
