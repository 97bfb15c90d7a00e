import * as pulumi from "@pulumi/pulumi";
import { CertRequest, LocallySignedCert } from "@pulumi/tls";
import { LEAF_ROLES, type LeafRole, leafSubject, type Sans } from "../../core/etcd/certificates.ts";
import type { Settings } from "../../core/settings/index.ts";
import { applyIfOutput } from "../engine/applyIfOutput.ts";
import { requireCreated } from "../engine/requireCreated.ts";
import { createLeafKey } from "./privateKey.ts";

/** The arguments of {@link LeafCertificate}. */
export interface LeafCertificateArgs
  extends Pick<Settings, "certKeyAlgorithm" | "certValidityHours" | "certEarlyRenewalHours" | "caActive"> {
  readonly role: LeafRole;
  readonly sans: pulumi.Input<Sans>;
  readonly caCertPem: pulumi.Input<string>;
  /** Secret. */
  readonly caKeyPem: pulumi.Input<string>;
  /** Whether another CA signed in the last successful run. */
  readonly isNewCa: Promise<boolean>;
}

/**
 * A private key and its certificate. An `up` renews the certificate shortly before it expires, and replaces both when
 * another CA starts to sign.
 */
export class LeafCertificate extends pulumi.ComponentResource {
  readonly certPem: pulumi.Output<string>;
  /** Secret. */
  readonly keyPem: pulumi.Output<string>;
  /** When the certificate expires, in RFC 3339. */
  readonly validityEndTime: pulumi.Output<string>;

  constructor(name: string, args: LeafCertificateArgs, opts?: pulumi.ComponentResourceOptions) {
    super("etcd-on-gce:index:LeafCertificate", name, {}, opts);
    // The key's options depend on the plan, so the key is declared once that is known.
    const key = args.isNewCa.then((isNewCa) => createLeafKey(`${name}-key`, args, isNewCa, this));
    this.keyPem = pulumi.output(key.then(({ privateKeyPem }) => privateKeyPem));
    const request = new CertRequest(
      `${name}-request`,
      {
        privateKeyPem: this.keyPem,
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
    // No member needs the API servers' certificates, so a missing one must not cut a rollout short. RunRecord checks
    // them after the rollout.
    this.certPem = args.role === LEAF_ROLES.member ? requireCreated(cert, cert.certPem) : cert.certPem;
    this.validityEndTime = cert.validityEndTime;
    this.registerOutputs({ validityEndTime: this.validityEndTime });
  }
}
