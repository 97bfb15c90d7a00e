import * as pulumi from "@pulumi/pulumi";
import { type PrivateKey, SelfSignedCert } from "@pulumi/tls";
import { expiryWarning } from "../../core/etcd/certificateExpiry.ts";
import {
  CA_SUBJECT,
  CA_USES,
  CLIENT_SANS,
  kubernetesSans,
  LEAF_ROLES,
  memberSans,
  type Sans,
} from "../../core/etcd/certificates.ts";
import { caName, canonicalKey, validityOf } from "../../core/etcd/ownCa.ts";
import type { Controller } from "../../core/etcd/topology.ts";
import { replacedCaProblem } from "../../core/plan/foundations.ts";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import type { Settings } from "../../core/settings/index.ts";
import { containsOutput, type SettingInputs } from "../clusterArgs.ts";
import { endRun } from "../engine/endRun.ts";
import { requireCreated } from "../engine/requireCreated.ts";
import { settled } from "../engine/settled.ts";
import { warnAbout } from "../engine/warnAbout.ts";
import { LeafCertificate, type LeafCertificateArgs } from "./leafCertificate.ts";
import { createCaKey } from "./privateKey.ts";

/** The settings that affect the CAs and certificates. */
export type PkiArgs = Pick<
  Settings,
  | "certKeyAlgorithm"
  | "certValidityHours"
  | "certEarlyRenewalHours"
  | "caValidityHours"
  | "caActive"
  | "caTrusted"
  | "caCertificates"
  | "memberDnsNames"
  | "serviceCidr"
> &
  Partial<Pick<Settings, "deletionProtection">> &
  Pick<LeafCertificateArgs, "isNewCa"> &
  Pick<SettingInputs, "extraSans" | "caPrivateKeys"> & { readonly controllers: readonly Controller[] };

interface CaGeneration {
  readonly certPem: pulumi.Output<string>;
  /** When the certificate expires, in RFC 3339. */
  readonly validityEndTime: pulumi.Output<string>;
  /** Secret. Empty for a supplied CA that is only trusted. */
  readonly keyPem: pulumi.Output<string>;
}

/** The CA generations, a certificate for each member, and the API servers' serving and etcd client certificates. */
export class Pki extends pulumi.ComponentResource {
  private readonly name: string;
  private readonly args: PkiArgs;
  /** Every trusted CA certificate, oldest generation first. */
  readonly caBundlePem: pulumi.Output<string>;
  /** Secret. */
  readonly activeCaKeyPem: pulumi.Output<string>;
  readonly kubernetes: LeafCertificate;
  readonly etcdClient: LeafCertificate;
  /** The member certificates, by controller index. */
  readonly members: readonly LeafCertificate[];
  /** When each certificate expires, in RFC 3339, keyed by its name. */
  readonly expiry: pulumi.Output<Record<string, string>>;
  /** The keys that the program generates, by CA generation. */
  private readonly caKeys = new Map<number, PrivateKey>();

  constructor(name: string, args: PkiArgs, opts?: pulumi.ComponentResourceOptions) {
    super("etcd-on-gce:index:Pki", name, {}, opts);
    this.name = name;
    this.args = args;
    const generations = new Map(
      args.caTrusted.map((n) => [n, this.suppliedCa(n) ?? this.createCa(n)] as const),
    );
    const active = generations.get(args.caActive);
    if (!active) throw new pulumi.ResourceError("caActive is not among caTrusted", this);
    const certs = [...generations.keys()].sort((a, b) => a - b).map((n) => generations.get(n)?.certPem);
    this.caBundlePem = pulumi.all(certs).apply((pems) => pems.join(""));
    this.activeCaKeyPem = active.keyPem;
    this.members = args.controllers.map((c) =>
      this.createLeaf(c.name, "member", memberSans(c, args.memberDnsNames), active),
    );
    const withOwnSans = (extra: readonly string[]) =>
      kubernetesSans(args.controllers, args.serviceCidr, extra);
    const sans = containsOutput(args.extraSans)
      ? pulumi.output(args.extraSans).apply(withOwnSans)
      : withOwnSans(args.extraSans as readonly string[]);
    this.kubernetes = this.createLeaf("kubernetes", "kubernetes", sans, active);
    this.etcdClient = this.createLeaf("etcd-client", "client", CLIENT_SANS, active);
    const expiries: Record<string, pulumi.Output<string>> = {
      kubernetes: this.kubernetes.validityEndTime,
      "etcd-client": this.etcdClient.validityEndTime,
    };
    for (const [n, ca] of generations) expiries[caName(n)] = ca.validityEndTime;
    for (const c of args.controllers) expiries[c.name] = this.member(c.index).validityEndTime;
    this.expiry = pulumi.all(expiries);
    this.warnOfExpiry(expiries);
    this.registerOutputs({ expiry: this.expiry });
  }

  /** The certificate of the controller at `index`. */
  member(index: number): LeafCertificate {
    const leaf = this.members[index];
    if (!leaf) throw new pulumi.ResourceError(`no member certificate at index ${index}`, this);
    return leaf;
  }

  /**
   * Fails a preview in which Pulumi would generate a new key for the CA that signed the members' certificates. Without
   * a preview, the controllers refuse the new CA. That run is not stopped here, because it may have to bring back VMs
   * or firewall rules before the cluster can be restored.
   */
  async requireCaKept(plan: Promise<Plan>): Promise<void> {
    const { signingCa } = await plan;
    const key = signingCa && this.caKeys.get(signingCa);
    // A preview knows the ID of every key that it does not create.
    if (key && pulumi.runtime.isDryRun() && !(await settled(key.id)).isKnown)
      await endRun(`${REFUSED_TITLE}\n${replacedCaProblem(signingCa)}`);
  }

  private warnOfExpiry(expiries: Record<string, pulumi.Output<string>>): void {
    for (const [name, end] of Object.entries(expiries)) {
      end.apply((time) => {
        const warning = expiryWarning(name, time, this.args, new Date());
        if (warning) warnAbout(this, warning);
      });
    }
  }

  /** A CA from the settings needs no resources. Only its own certificate is trusted, never its issuer's. */
  private suppliedCa(generation: number): CaGeneration | undefined {
    const name = caName(generation);
    const certPem = this.args.caCertificates[name];
    if (certPem === undefined) return undefined;
    const keyPem = pulumi
      .output(this.args.caPrivateKeys)
      .apply(({ [name]: key }) => (key ? canonicalKey(key) : ""));
    return {
      certPem: pulumi.output(certPem),
      validityEndTime: pulumi.output(validityOf(certPem).until),
      keyPem: pulumi.secret(keyPem),
    };
  }

  private createCa(generation: number): CaGeneration {
    const { certKeyAlgorithm, deletionProtection, caActive } = this.args;
    const key = createCaKey(`${this.name}-ca-${generation}-key`, certKeyAlgorithm, {
      parent: this,
      // A generation's key never changes. A new key under the same number would swap the CA in one step, skipping the
      // rotation.
      ignoreChanges: ["algorithm", "ecdsaCurve", "rsaBits"],
      // A rotation has to delete the other keys. The certificate has to be replaced when it is reissued.
      ...(deletionProtection && generation === caActive ? { protect: true } : {}),
    });
    this.caKeys.set(generation, key);
    const cert = new SelfSignedCert(
      `${this.name}-ca-${generation}`,
      {
        privateKeyPem: key.privateKeyPem,
        isCaCertificate: true,
        subject: { ...CA_SUBJECT },
        allowedUses: [...CA_USES],
        validityPeriodHours: this.args.caValidityHours,
        setSubjectKeyId: true,
        setAuthorityKeyId: true,
      },
      { parent: this, ignoreChanges: ["validityPeriodHours"] },
    );
    return {
      certPem: requireCreated(cert, cert.certPem),
      validityEndTime: cert.validityEndTime,
      keyPem: key.privateKeyPem,
    };
  }

  private createLeaf(
    name: string,
    role: keyof typeof LEAF_ROLES,
    sans: pulumi.Input<Sans>,
    ca: CaGeneration,
  ): LeafCertificate {
    return new LeafCertificate(
      `${this.name}-${name}`,
      { ...this.args, role: LEAF_ROLES[role], sans, caCertPem: ca.certPem, caKeyPem: ca.keyPem },
      { parent: this },
    );
  }
}
