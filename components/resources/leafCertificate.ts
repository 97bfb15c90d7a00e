import * as pulumi from "@pulumi/pulumi";
import { CertRequest, LocallySignedCert } from "@pulumi/tls";
import { type LeafRole, leafSubject, type Sans } from "../../core/etcd/certificates";
import type { Settings } from "../../core/settings";
import { applyIfOutput } from "../engine/applyIfOutput";
import { requireCreated } from "../engine/requireCreated";
import { createKey } from "./privateKey";

/** The arguments of {@link LeafCertificate}. */
export interface LeafCertificateArgs
  extends Pick<Settings, "certKeyAlgorithm" | "certValidityHours" | "certEarlyRenewalHours"> {
  readonly role: LeafRole;
  readonly sans: pulumi.Input<Sans>;
  readonly caCertPem: pulumi.Input<string>;
  /** Secret. */
  readonly caKeyPem: pulumi.Input<string>;
}

/** A private key and its certificate. An `up` renews the certificate shortly before it expires. */
export class LeafCertificate extends pulumi.ComponentResource {
  readonly certPem: pulumi.Output<string>;
  /** Secret. */
  readonly keyPem: pulumi.Output<string>;
  /** When the certificate expires, in RFC 3339. */
  readonly validityEndTime: pulumi.Output<string>;

  constructor(name: string, args: LeafCertificateArgs, opts?: pulumi.ComponentResourceOptions) {
    super("etcd-on-gce:index:LeafCertificate", name, {}, opts);
    const key = createKey(`${name}-key`, args.certKeyAlgorithm, { parent: this });
    const request = new CertRequest(
      `${name}-request`,
      {
        privateKeyPem: key.privateKeyPem,
        subject: leafSubject(args.role.commonName),
        dnsNames: applyIfOutput(args.sans, ({ dnsNames }) => [...dnsNames]),
        ipAddresses: applyIfOutput(args.sans, ({ ipAddresses }) => [...ipAddresses]),
      },
      { parent: this },
    );
    const cert = new LocallySignedCert(
      name,
      {
        certRequestPem: request.certRequestPem,
        caCertPem: args.caCertPem,
        caPrivateKeyPem: args.caKeyPem,
        allowedUses: [...args.role.uses],
        validityPeriodHours: args.certValidityHours,
        earlyRenewalHours: args.certEarlyRenewalHours,
        setSubjectKeyId: true,
      },
      { parent: this },
    );
    this.certPem = requireCreated(cert, cert.certPem);
    this.keyPem = key.privateKeyPem;
    this.validityEndTime = cert.validityEndTime;
    this.registerOutputs({ validityEndTime: this.validityEndTime });
  }
}
