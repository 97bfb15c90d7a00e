import { createHash, generateKeyPairSync, type KeyObject } from "node:crypto";
import sshpk from "sshpk";
import type { Kind } from "./kind.ts";

interface Inputs {
  readonly algorithm: string;
  readonly ecdsaCurve?: string;
  readonly rsaBits?: number;
}

/** Each algorithm's key, and the form of its PEM, as Go's x509 writes it. */
const ALGORITHMS: Readonly<
  Record<
    string,
    { form: "pkcs1" | "pkcs8" | "sec1"; make(inputs: Inputs): Record<"privateKey" | "publicKey", KeyObject> }
  >
> = {
  RSA: {
    form: "pkcs1",
    make: ({ rsaBits = 2048 }) => generateKeyPairSync("rsa", { modulusLength: rsaBits }),
  },
  ECDSA: {
    form: "sec1",
    make({ ecdsaCurve }) {
      if (ecdsaCurve === "P256") return generateKeyPairSync("ec", { namedCurve: "prime256v1" });
      throw new Error(`the lab does not support ecdsaCurve ${ecdsaCurve}; use P256`);
    },
  },
  ED25519: { form: "pkcs8", make: () => generateKeyPairSync("ed25519") },
};

export const privateKey: Kind = {
  type: "tls:index/privateKey:PrivateKey",
  properties: ["algorithm", "ecdsaCurve", "rsaBits"],
  defaults: { ecdsaCurve: "P224", rsaBits: 2048 },
  namesOutputs: true,
  async make(inputs: Inputs) {
    const algorithm = ALGORITHMS[inputs.algorithm];
    if (!algorithm) throw new Error(`the lab does not support the key algorithm ${inputs.algorithm}`);
    const { privateKey: key, publicKey } = algorithm.make(inputs);
    const pem = (type: "pkcs1" | "pkcs8" | "sec1") =>
      String(key.export({ type: type as "pkcs8", format: "pem" }));
    const ssh = sshpk.parsePrivateKey(pem("pkcs8"), "pkcs8");
    // The provider's keys carry no comment.
    ssh.comment = "";
    const sshPublic = ssh.toPublic();
    sshPublic.comment = "";
    return {
      id: createHash("sha1")
        .update(publicKey.export({ type: "spki", format: "der" }))
        .digest("hex"),
      outputs: {
        privateKeyPem: pem(algorithm.form),
        privateKeyPemPkcs8: pem("pkcs8"),
        privateKeyOpenssh: ssh.toString("openssh"),
        publicKeyPem: String(publicKey.export({ type: "spki", format: "pem" })),
        publicKeyOpenssh: `${sshPublic.toString("ssh").trim()}\n`,
        publicKeyFingerprintMd5: sshPublic.fingerprint("md5").toString("hex").replace(/^MD5:/, ""),
        publicKeyFingerprintSha256: sshPublic.fingerprint("sha256").toString("base64"),
      },
    };
  },
};
