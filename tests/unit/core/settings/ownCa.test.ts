import { spawnSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { declaredSettings } from "../../../../core/plan/changes.ts";
import { ownCaProblems } from "../../../../core/plan/ownCa.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import {
  CA_EXTENSIONS,
  issue,
  type KeyPair,
  LEAF_EXTENSIONS,
  makeRoot,
  ownCaSettings,
} from "../../../companyPki.ts";
import { needs } from "../../../needs.ts";
import { NOTHING, type Raw, runningCluster, settingsOf } from "../plan/cases.ts";
import { problemsOf } from "./problemsOf.ts";

const root = makeRoot();
const ca = issue(root);
const sibling = issue(root, { name: "Example web CA" });
const expired = issue(root, { expired: true });

const asFirst = (pair: KeyPair) => ownCaSettings({ "ca-1": pair });
const refusals = (from: Raw | undefined, to: Raw) =>
  planOf(from ? runningCluster(from) : NOTHING, settingsOf(to)).refusals;
const keyBody = (pair: KeyPair) => pair.key.split("\n")[1] as string;

test("a map of CAs is refused if one of its values is not a string", () => {
  const caCertificates = JSON.stringify({ "ca-1": ca.cert, "ca-2": 5 });
  expect(problemsOf({ ...asFirst(ca), caCertificates }).join()).toContain("write a map from CA generations");
});

test.each(["P-256", "P-384", "RSA-2048"] as const)("an intermediate with a %s key is accepted", (keyType) => {
  expect(refusals(undefined, asFirst(issue(root, { keyType })))).toEqual([]);
});

test.each([
  ["a leaf", issue(root, { extensions: LEAF_EXTENSIONS }), "is not a CA certificate"],
  [
    "a CA that may not sign certificates",
    issue(root, { extensions: ["basicConstraints=CA:TRUE", "keyUsage=digitalSignature"] }),
    "is not a CA certificate",
  ],
  [
    "a CA for servers only",
    issue(root, { extensions: [...CA_EXTENSIONS, "extendedKeyUsage=serverAuth"] }),
    "is not allowed to sign for both servers and clients",
  ],
  ["a chain", { ...ca, cert: ca.cert + root.cert }, "it is a chain"],
  ["a file name", { ...ca, cert: "ca.pem" }, "write one certificate in PEM format"],
  ["a certificate with its key", { ...ca, cert: ca.cert + ca.key }, "it contains a private key"],
  ["a P-224 CA", issue(root, { keyType: "P-224" }), "has an unsupported key"],
  ["a short RSA key", issue(root, { keyType: "RSA-1024" }), "has an unsupported key"],
  [
    "another CA's key",
    { ...ca, key: sibling.key },
    'does not match the certificate "O=Example, CN=Example etcd CA"',
  ],
  ["a key without its PEM lines", { ...ca, key: `\n${keyBody(ca)}` }, "write a private key in PEM format"],
  ["an encrypted key", { ...ca, key: encrypted(ca.key) }, "protected by a passphrase"],
])("%s is refused, and no key is printed", (_what, pair, problem) => expectRefused(pair, problem));

needs({
  what: "an openssl that has Ed25519, unlike macOS's",
  isMet: () => spawnSync("openssl", ["genpkey", "-algorithm", "ed25519"]).status === 0,
}).test("an Ed25519 CA is refused, and no key is printed", () => {
  expectRefused(issue(root, { keyType: "Ed25519" }), "has an unsupported key");
});

function expectRefused(pair: KeyPair, problem: string): void {
  const problems = problemsOf(asFirst(pair));
  expect(problems).toEqual([expect.stringContaining(problem)]);
  expect(problems.join()).not.toContain(keyBody(pair));
}

function encrypted(pem: string): string {
  const options = { type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "secret" } as const;
  return createPrivateKey(pem).export(options).toString();
}

test.each([keyBody(ca), JSON.stringify([keyBody(ca)]), JSON.stringify({ [keyBody(ca)]: "" })])(
  "a key in the wrong place is not printed (%#)",
  (caPrivateKeys) => {
    expect(problemsOf({ caPrivateKeys })).toEqual([expect.stringMatching(/^caPrivateKeys: got a value; /)]);
  },
);

test("a CA that is not trusted, and a key without a certificate, are refused rather than ignored", () => {
  expect(problemsOf(ownCaSettings({ "ca-2": ca }))).toEqual([expect.stringContaining("not in caTrusted")]);
  expect(problemsOf({ caPrivateKeys: asFirst(ca).caPrivateKeys })).toEqual([
    expect.stringContaining("set caCertificates.ca-1"),
  ]);
});

test("only the active CA needs its key", () => {
  const { caCertificates } = ownCaSettings({ "ca-2": ca });
  const trusting = { caTrusted: "1,2", caCertificates };
  expect(refusals({}, trusting)).toEqual([]);
  expect(refusals(trusting, { ...trusting, caActive: "2" })).toEqual([
    expect.stringContaining("caPrivateKeys.ca-2: got nothing"),
  ]);
});

test("the recorded settings have no key", () => {
  expect(JSON.stringify(declaredSettings(settingsOf(asFirst(ca))))).not.toContain(keyBody(ca));
});

test("a certificate that has expired or is not valid yet is refused", () => {
  expect(refusals(undefined, asFirst(expired))).toEqual([expect.stringContaining("which expired at")]);
  expect(refusals({}, { caTrusted: "1,2", ...ownCaSettings({ "ca-2": expired }) })).toEqual([
    expect.stringContaining("which expired at"),
  ]);
  expect(ownCaProblems(NOTHING, settingsOf(asFirst(ca)), new Date(0))).toEqual([
    expect.stringContaining("which is not valid before"),
  ]);
});

describe("a CA that etcd cannot use", () => {
  const constrained = (constraints: string) =>
    asFirst(issue(root, { extensions: [...CA_EXTENSIONS, `nameConstraints=critical,${constraints}`] }));

  /** `openssl ca` issues no negative serial numbers, so this sets the sign bit afterwards. */
  function withNegativeSerial({ cert, key }: KeyPair): KeyPair {
    const { raw, serialNumber } = new X509Certificate(cert);
    const content = raw.indexOf(Buffer.from(serialNumber, "hex"));
    // A positive number whose first bit is set has a zero byte in front.
    raw[raw[content - 1] === 0 ? content - 1 : content] = 0x80;
    return { cert: new X509Certificate(raw).toString(), key };
  }

  test("is refused if its serial number is negative", () => {
    expect(refusals(undefined, asFirst(withNegativeSerial(ca)))).toEqual([
      expect.stringMatching(/^caCertificates.ca-1: .*serial number is negative/),
    ]);
  });

  test("is refused for another etcd release, although the running one accepts it", () => {
    const running = { ...asFirst(withNegativeSerial(ca)), etcdVersion: "3.4.10" };
    expect(refusals(running, running)).toEqual([]);
    expect(refusals(running, { ...running, etcdVersion: "3.5.33" })).toEqual([
      expect.stringMatching(/serial number is negative.* First set etcdVersion back to 3\.4\.10, and rotate/),
    ]);
  });

  test.each([
    ["1.3.6.1.4.1.311.21.1=critical,DER:02:01:00", 1],
    ["1.3.6.1.4.1.311.21.1=DER:02:01:00", 0],
    ["subjectKeyIdentifier=critical,hash", 1],
    ["certificatePolicies=critical,1.2.3.4", 0],
  ])("the extension %s gives %d refusals", (extension, count) => {
    const extended = asFirst(issue(root, { extensions: [...CA_EXTENSIONS, extension] }));
    expect(refusals(undefined, extended)).toEqual(Array(count).fill(expect.stringContaining("as critical")));
  });

  test("is refused if its key has explicit curve parameters", () => {
    const explicit = asFirst(issue(root, { keyType: "P-256 with explicit parameters" }));
    expect(refusals(undefined, explicit)).toEqual([
      expect.stringMatching(/^caCertificates.ca-1: .*named_curve/),
    ]);
  });

  test.each([
    ["permitted;DNS:example.com", "controller-0, localhost, controller-1, controller-2"],
    ["permitted;IP:10.0.0.0/255.0.0.0", "127.0.0.1"],
    ["excluded;IP:10.240.0.12/255.255.255.255", "10.240.0.12"],
    ["excluded;IP:0.0.0.0/0.0.0.0", "10.240.0.10, 127.0.0.1, 10.240.0.11, 10.240.0.12"],
    ["excluded;DNS:LOCALHOST", "localhost"],
    ["excluded;DNS:example.com,excluded;DNS:localhost", "localhost"],
  ])("is refused for the name constraint %s, with the names that it forbids", (constraints, names) => {
    expect(refusals(undefined, constrained(constraints))).toEqual([
      expect.stringContaining(`certificates: ${names};`),
    ]);
  });

  test.each([
    "excluded;DNS:example.com,excluded;DNS:host,excluded;DNS:.localhost",
    "permitted;IP:10.240.0.0/255.255.255.0,permitted;IP:127.0.0.0/255.0.0.0",
    "permitted;email:example.com",
  ])("the name constraint %s allows the members, and is accepted", (constraints) => {
    expect(refusals(undefined, constrained(constraints))).toEqual([]);
  });

  test("is refused as soon as a running cluster is to trust it", () => {
    const running = { caTrusted: "2", caActive: "2" };
    const trusting = { ...running, caTrusted: "1,2", ...constrained("permitted;DNS:example.com") };
    expect(planOf(runningCluster(running), settingsOf(trusting))).toMatchObject({
      refusals: [expect.stringContaining("its name constraints")],
      warnings: [],
    });
  });

  test("gets only a warning if it already signs", () => {
    const signing = constrained("excluded;DNS:localhost");
    expect(planOf(runningCluster(signing), settingsOf(signing))).toMatchObject({
      refusals: [],
      warnings: [expect.stringContaining("its name constraints")],
    });
  });

  test("gets only a warning while it is already trusted, but may not begin to sign", () => {
    const trusted = { caTrusted: "1,2", caActive: "2", ...constrained("permitted;DNS:example.com") };
    const problem = [expect.stringContaining("its name constraints")];
    expect(planOf(runningCluster(trusted), settingsOf(trusted))).toMatchObject({
      refusals: [],
      warnings: problem,
    });
    expect(refusals(trusted, { ...trusted, caActive: "1" })).toEqual(problem);
  });
});

describe("on a running cluster", () => {
  test.each([
    ["the program's CA by one's own", {}, asFirst(ca)],
    ["one's own CA by another", asFirst(ca), asFirst(sibling)],
    ["one's own CA by the program's", asFirst(ca), {}],
  ])("replacing %s under the same number is refused", (_what, from, to) => {
    expect(refusals(from, to)).toEqual([expect.stringContaining("a CA cannot be swapped in one step")]);
  });

  test("the same certificate from a file with comments and CRLF is no change", () => {
    const cert = `subject=Example\n${ca.cert}`.trim().replaceAll("\n", "\r\n");
    const plan = planOf(runningCluster(asFirst(ca)), settingsOf(asFirst({ ...ca, cert })));
    expect(plan).toMatchObject({ refusals: [], changes: [] });
  });

  test("an expired CA may be replaced under its number, since a rotation is no longer possible", () => {
    expect(refusals(asFirst(expired), asFirst(ca))).toEqual([]);
  });

  test("a CA that expires after it has stopped signing blocks nothing", () => {
    const rotating = { caTrusted: "1,2", caActive: "2", ...asFirst(expired) };
    expect(refusals(rotating, rotating)).toEqual([]);
  });

  test("the preview names a new CA by its subject and fingerprint", () => {
    const { changes } = planOf(
      runningCluster(),
      settingsOf({ caTrusted: "1,2", ...ownCaSettings({ "ca-2": ca }) }),
    );
    expect(changes).toContainEqual(
      expect.stringMatching(
        /^caCertificates \{\} → \{"ca-2":"O=Example, CN=Example etcd CA" \(SHA-256 \w\w:/,
      ),
    );
  });
});
