import { X509Certificate } from "node:crypto";
import { blank, makeLeaf, makePki, type Pki, TLS } from "./harness/pem.ts";
import { Provider } from "./harness/provider.ts";
import { type DiffRecording, type MakeRecording, readRecordings } from "./harness/recordings.ts";
import { mapStrings, type WireMap } from "./harness/wire.ts";

const { makes, diffs, baseOf } = readRecordings("tls");
const tls = Provider.start("tls");
let pki: Pki;
beforeAll(async () => {
  pki = await makePki(tls);
});

describe("check", () => {
  test.each(makes.map(titled))("%s", async (_, recording) => {
    const { inputs, failures } = await tls.check(recording.type, recording.inputs);
    expect(failures).toEqual([]);
    expect(inputs).toEqual(recording.checked);
  });
});

describe("create", () => {
  // The engine never calls Create with inputs that Check rejected, and some cases recorded only Check.
  const created = makes.filter((make) => !make.failures && (make.created ?? make.createError));
  test.each(created.map(titled))("%s", async (_, recording) => {
    const making = tls.make(recording.type, realInputs(recording));
    if (recording.createError !== undefined) {
      await expect(making).rejects.toThrow(recording.createError);
      return;
    }
    const { id, outputs } = await making;
    expect(blank(outputs)).toEqual(blank(recording.created ?? {}));
    expect(outputs.id).toBe(id);
  });
});

describe("diff", () => {
  test.each(diffs.map(titled))("%s", async (_, recording) => {
    const base = realInputs(baseOf(recording));
    const old = await tls.make(recording.type, base);
    const { inputs } = await tls.check(recording.type, { ...base, ...realChange(recording.change) });
    const { changes, diffs: properties, replaces, deleteBeforeReplace, detailed } = recording;
    const difference = await tls.diff(recording.type, old, inputs);
    expect({ ...difference, diffs: [...difference.diffs].sort() }).toEqual({
      changes,
      diffs: properties,
      replaces,
      deleteBeforeReplace,
      detailed,
    });
  });
});

test("a certificate is signed by its CA, and has the requested names and uses", async () => {
  const leaf = new X509Certificate((await makeLeaf(tls, pki, {})).outputs.certPem as string);
  const ca = new X509Certificate(pki.caCertPem);
  expect(leaf.checkIssued(ca) && leaf.verify(ca.publicKey)).toBe(true);
  expect([ca.ca, leaf.ca]).toEqual([true, false]);
  expect(leaf.subjectAltName?.split(", ").sort()).toEqual([
    "DNS:controller-0",
    "DNS:localhost",
    "IP Address:10.240.0.10",
    "IP Address:127.0.0.1",
  ]);
  expect(leaf.keyUsage).toEqual(["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"]);
});

test("a plain up renews a certificate inside its renewal window, and a refresh reports that it is due", async () => {
  const leaf = await makeLeaf(tls, pki, { validityPeriodHours: 10, earlyRenewalHours: 2 });
  const type = TLS.locallySignedCert;
  const later = (hours: number) => {
    const validityEndTime = new Date(Date.now() + (10 - hours) * 3_600_000).toISOString();
    return { ...leaf, outputs: { ...leaf.outputs, validityEndTime } };
  };
  expect((await tls.diff(type, later(7), leaf.inputs)).changes).toBe("NONE");
  expect((await tls.read(type, later(7)))?.outputs.readyForRenewal).toBe(false);
  expect((await tls.diff(type, later(9), leaf.inputs)).replaces).toEqual(["readyForRenewal"]);
  expect((await tls.read(type, later(9)))?.outputs.readyForRenewal).toBe(true);
  const { earlyRenewalHours: _, ...without } = leaf.inputs;
  expect((await tls.update(type, leaf, without)).outputs).toEqual({ ...leaf.outputs, earlyRenewalHours: 0 });
});

function titled<T extends MakeRecording | DiffRecording>(recording: T): [string, T] {
  const change = "change" in recording ? ` ${JSON.stringify(recording.change)}` : "";
  return [`${recording.type.split(":").pop()}: ${recording.case}${change}`, recording];
}

/** Fills in the PEM blocks that were redacted from the recordings. */
function realInputs(recording: MakeRecording): WireMap {
  return putBack(recording.inputs, {
    privateKeyPem: recording.type === TLS.certRequest ? pki.memberKeyPem : pki.caKeyPem,
    certRequestPem: pki.memberRequestPem,
    caCertPem: pki.caCertPem,
    caPrivateKeyPem: recording.case === "wrong CA key" ? pki.otherKeyPem : pki.caKeyPem,
  });
}

function realChange(change: WireMap): WireMap {
  return putBack(change, { privateKeyPem: pki.otherKeyPem });
}

function putBack(inputs: WireMap, pems: Readonly<Record<string, string>>): WireMap {
  return mapStrings(inputs, (text, property) =>
    text.startsWith("<PEM ") ? (pems[property] ?? text) : text,
  ) as WireMap;
}
