import { issue } from "../../../companyPki.ts";

/** What `bootstrap` gets on stdin. */
export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A CA for one test. Each call of `issue` signs a new leaf. */
export interface Authority {
  readonly ca: string;
  issue(): Certificates;
}

export function makeAuthority(name = "Kubernetes CA"): Authority {
  const root = issue(undefined, { name });
  // As in the program's certificates, all CA generations have the same name, and only the key ID tells them apart.
  const leaf = { name: "kubernetes", extensions: ["authorityKeyIdentifier=keyid"] };
  return { ca: root.cert, issue: () => ({ ca: root.cert, ...issue(root, leaf) }) };
}

/** The text that the program sends to `bootstrap`. */
export function certificatesOnStdin({ ca, cert, key }: Certificates): string {
  return `=== ca.pem\n${ca}=== kubernetes.pem\n${cert}=== kubernetes-key.pem\n${key}`;
}
