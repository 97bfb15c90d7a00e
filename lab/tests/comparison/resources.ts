import { gcpProgram } from "../conformance/harness/gcpProgram.ts";
import type { WireMap } from "../conformance/harness/wire.ts";

// One resource of each type that the program creates, with every property that it sets. The cases start from these.

export const PROJECT = "projects/etcd-lab";
export const LINK = `https://www.googleapis.com/compute/v1/${PROJECT}`;
export const ACCOUNT = "etcd-controller@etcd-lab.iam.gserviceaccount.com";
export const LABELS = { env: "prod" };

/** The outputs of the resources that come earlier in the list. */
export type Made = (name: string) => WireMap;

export interface Declared {
  readonly type: string;
  readonly inputs: (made: Made) => WireMap;
}

const recorded = gcpProgram({ labels: LABELS });

/** A resource of the recorded program, with the properties that the program has gained since. */
function fromRecording(name: string, more: (inputs: WireMap, made: Made) => WireMap = () => ({})): Declared {
  const [, type = "", inputs = {}] = recorded.find(([other]) => other === name) ?? [];
  return { type, inputs: (made) => ({ ...inputs, ...more(inputs, made) }) };
}

const output = (made: Made, name: string, property: string) => made(name)[property] ?? null;
const key = (inputs: WireMap): Declared => ({
  type: "tls:index/privateKey:PrivateKey",
  inputs: () => inputs,
});

export const RESOURCES = {
  network: fromRecording("vpc", () => ({ description: "Made by a stack" })),
  subnet: fromRecording("subnet", () => ({ logConfig: { flowSampling: 0.5 } })),
  peerRule: fromRecording("etcd"),
  sshRule: fromRecording("ssh", () => ({ project: "etcd-lab" })),
  router: fromRecording("router"),
  nat: fromRecording("nat"),
  account: fromRecording("account"),
  accountUser: {
    type: "gcp:serviceaccount/iAMMember:IAMMember",
    inputs: () => ({
      serviceAccountId: `${PROJECT}/serviceAccounts/${ACCOUNT}`,
      role: "roles/iam.serviceAccountUser",
      member: "serviceAccount:etcd-ssh@etcd-lab.iam.gserviceaccount.com",
    }),
  },
  loginKey: {
    type: "gcp:oslogin/sshPublicKey:SshPublicKey",
    inputs: () => ({ user: ACCOUNT, key: "ssh-ed25519 AAAA", project: "etcd-lab" }),
  },
  address: fromRecording("address", () => ({ labels: LABELS })),
  externalAddress: {
    type: "gcp:compute/address:Address",
    inputs: () => ({ name: "controller-0-external", region: "us-west1", addressType: "EXTERNAL" }),
  },
  disk: fromRecording("data"),
  vm: fromRecording("vm", ({ bootDisk, attachedDisks, networkInterfaces }, made) => {
    const [disk, nic] = [attachedDisks, networkInterfaces].map((list) => (list as WireMap[])[0]);
    const natIp = output(made, "externalAddress", "address");
    return {
      bootDisk: {
        initializeParams: { ...((bootDisk as WireMap).initializeParams as WireMap), labels: LABELS },
      },
      attachedDisks: [{ ...disk, mode: "READ_WRITE" }],
      networkInterfaces: [{ ...nic, accessConfigs: [{ networkTier: "PREMIUM", natIp }] }],
    };
  }),

  caKey: key({ algorithm: "ECDSA", ecdsaCurve: "P256" }),
  rsaKey: key({ algorithm: "RSA", rsaBits: 2048 }),
  sshKey: key({ algorithm: "ED25519" }),
  ca: {
    type: "tls:index/selfSignedCert:SelfSignedCert",
    inputs: (made) => ({
      privateKeyPem: output(made, "caKey", "privateKeyPem"),
      isCaCertificate: true,
      subject: { commonName: "Kubernetes", organization: "Kubernetes" },
      allowedUses: ["cert_signing", "crl_signing"],
      validityPeriodHours: 87600,
      setSubjectKeyId: true,
      setAuthorityKeyId: true,
    }),
  },
  request: {
    type: "tls:index/certRequest:CertRequest",
    inputs: (made) => ({
      privateKeyPem: output(made, "rsaKey", "privateKeyPem"),
      subject: { commonName: "controller-0" },
      dnsNames: ["controller-0", "localhost"],
      ipAddresses: ["10.240.0.10", "127.0.0.1"],
    }),
  },
  certificate: {
    type: "tls:index/locallySignedCert:LocallySignedCert",
    inputs: (made) => ({
      certRequestPem: output(made, "request", "certRequestPem"),
      caCertPem: output(made, "ca", "certPem"),
      caPrivateKeyPem: output(made, "caKey", "privateKeyPem"),
      allowedUses: ["server_auth", "client_auth"],
      validityPeriodHours: 8760,
      earlyRenewalHours: 720,
      setSubjectKeyId: true,
    }),
  },
} as const satisfies Record<string, Declared>;

export type ResourceName = keyof typeof RESOURCES;
