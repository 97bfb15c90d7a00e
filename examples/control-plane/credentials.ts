import * as pulumi from "@pulumi/pulumi";
import { CertRequest } from "@pulumi/tls/certRequest.js";
import { LocallySignedCert } from "@pulumi/tls/locallySignedCert.js";
import { PrivateKey } from "@pulumi/tls/privateKey.js";
import { SelfSignedCert } from "@pulumi/tls/selfSignedCert.js";

/** Ten years, like etcd's certificates by default. Only `pulumi up` renews one, and only a person can hand it out. */
const LIFETIME_H = 87600;

/** A certificate and its private key, in PEM format. */
export interface KeyPair {
  readonly certPem: pulumi.Output<string>;
  /** Secret. */
  readonly keyPem: pulumi.Output<string>;
}

/**
 * The credentials that the etcd stack does not provide: a CA for API clients, the administrator's certificate, and
 * the keys that sign service account tokens and encrypt secrets.
 */
export class Credentials extends pulumi.ComponentResource {
  readonly clientCaPem: pulumi.Output<string>;
  readonly admin: KeyPair;
  /** Secret, in PEM format. The API servers derive from it the public key that verifies tokens. */
  readonly serviceAccountKeyPem: pulumi.Output<string>;
  /** Secret, in PEM format. Unless `encryptionKey` is set, the key that encrypts Kubernetes secrets is derived from it. */
  readonly encryptionKeyPem: pulumi.Output<string>;

  constructor(name: string, opts?: pulumi.ComponentResourceOptions) {
    super("control-plane:index:Credentials", name, {}, opts);
    const caKey = this.key(`${name}-client-ca-key`);
    const ca = new SelfSignedCert(
      `${name}-client-ca`,
      {
        privateKeyPem: caKey.privateKeyPem,
        isCaCertificate: true,
        subject: { commonName: "kubernetes-clients" },
        allowedUses: ["cert_signing", "crl_signing"],
        validityPeriodHours: LIFETIME_H,
        setSubjectKeyId: true,
      },
      { parent: this },
    );
    this.clientCaPem = ca.certPem;
    this.admin = this.createAdmin(`${name}-admin`, ca.certPem, caKey.privateKeyPem);
    this.serviceAccountKeyPem = this.key(`${name}-service-account-key`).privateKeyPem;
    // The secrets in etcd and in its backups outlive this stack, and a new key could not decrypt them.
    this.encryptionKeyPem = this.key(`${name}-encryption-key`, { protect: true }).privateKeyPem;
    this.registerOutputs({});
  }

  /** Creates the administrator's certificate. Its group, `system:masters`, has full access. */
  private createAdmin(
    name: string,
    caCertPem: pulumi.Output<string>,
    caKeyPem: pulumi.Output<string>,
  ): KeyPair {
    const key = this.key(`${name}-key`);
    const request = new CertRequest(
      `${name}-request`,
      {
        privateKeyPem: key.privateKeyPem,
        subject: { commonName: "admin", organization: "system:masters" },
      },
      { parent: this },
    );
    const cert = new LocallySignedCert(
      name,
      {
        certRequestPem: request.certRequestPem,
        caCertPem,
        caPrivateKeyPem: caKeyPem,
        allowedUses: ["digital_signature", "client_auth"],
        validityPeriodHours: LIFETIME_H,
        earlyRenewalHours: 720,
      },
      { parent: this },
    );
    return { certPem: cert.certPem, keyPem: key.privateKeyPem };
  }

  private key(name: string, opts?: pulumi.CustomResourceOptions): PrivateKey {
    return new PrivateKey(name, { algorithm: "ECDSA", ecdsaCurve: "P256" }, { ...opts, parent: this });
  }
}
