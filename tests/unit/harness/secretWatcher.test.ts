import { execFileSync } from "node:child_process";
import { generateKeyPairSync, type KeyObject, randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { sentFiles } from "../../../components/resources/sentFiles.ts";
import { compressedBundle } from "../../../core/controller/nodeBundle.ts";
import { renderKeyInstall } from "../../../core/controller/startupScript.ts";
import { SecretWatcher } from "../../e2e/harness/secretWatcher.ts";
import { sshKeyPair } from "../client/keys.ts";

const STATE = "state/.pulumi/stacks/etcd-on-gce/lab.json";
const SETTINGS = "config/etcd-on-gce/Pulumi.lab.yaml";
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
const HOST_KEY = sshKeyPair();
const EC = generateKeyPairSync("ec", { namedCurve: "P-256" });
const RSA = generateKeyPairSync("rsa", { modulusLength: 2048 });

let dir: string;
let watcher: SecretWatcher;

const base64 = (data: string | Buffer): string => Buffer.from(data).toString("base64");
const pemOf = (key: KeyObject, type: "sec1" | "pkcs1" | "pkcs8" | "spki"): string =>
  String(key.export({ type, format: "pem" }));

function stateWith(value: unknown): string {
  const vm = { urn: "urn:pulumi:lab::etcd-on-gce::gcp:compute/instance:Instance::controller-1" };
  return JSON.stringify({ checkpoint: { latest: { resources: [{ ...vm, outputs: { metadata: value } }] } } });
}

function write(file: string, content: string | Buffer): void {
  mkdirSync(dirname(join(dir, file)), { recursive: true });
  writeFileSync(join(dir, file), content);
}

function foundIn(value: unknown): string[] {
  write(STATE, stateWith(value));
  return watcher.take().map(({ what }) => what);
}

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "secret-watcher-"));
  watcher = new SecretWatcher(dir);
});
afterEach(() => rmSync(dir, { recursive: true }));

test("a host key in a VM's metadata fails the test once, and the message says where it is but not what", () => {
  write(STATE, stateWith({ "startup-script": renderKeyInstall(HOST_KEY.private) }));
  const message = watcher.endTest()?.message;
  expect(message).toContain(
    `(OpenSSH) at controller-1.outputs.metadata.startup-script in ${join(dir, STATE)}`,
  );
  expect(message).not.toContain(HOST_KEY.private.split("\n")[2]);

  write(`${STATE}.bak`, readFileSync(join(dir, STATE)));
  expect(watcher.endTest()).toBeUndefined();
});

describe.each([
  ["OpenSSH", HOST_KEY.private],
  ["SEC1", pemOf(EC.privateKey, "sec1")],
  ["PKCS#1", pemOf(RSA.privateKey, "pkcs1")],
  ["PKCS#8", pemOf(EC.privateKey, "pkcs8")],
  ["PKCS#8", pemOf(RSA.privateKey, "pkcs8")],
  ["PKCS#8", pemOf(generateKeyPairSync("ed25519").privateKey, "pkcs8")],
])("a key in the format %s (%#) is found", (format, pem) => {
  test.each<[string, unknown]>([
    ["as it is", pem],
    ["without its header", pem.replace(/^-----.*\n/gm, "")],
    ["indented, as in YAML", pem.replace(/^/gm, "    ")],
    ["in a decrypted secret", { ...SECRET, plaintext: JSON.stringify({ privateKey: pem }) }],
    ["in base64, as in a kubeconfig", `client-key-data: ${base64(pem)}`],
    ["in base64 that directly follows a word", `/key/${base64(pem)}`],
    ["in a compressed script on stdin", compressedBundle({ "key.py": `KEY = "${base64(pem)}"\n` })("true")],
    ["as the key of a map", { [pem]: "" }],
  ])("%s", (_, value) => expect(foundIn(value)).toEqual([`a private key (${format})`]));
});

test.each([
  `${STATE}.bak`,
  `${STATE}.1798754400000000000`,
  "state/.pulumi/history/etcd-on-gce/lab/lab-1798754400000000000.checkpoint.json",
  "state/.pulumi/backups/etcd-on-gce/lab/lab.1798754400000000000.json.gz",
  "another/.pulumi/stacks/etcd-on-gce/dev.json",
])("%s is searched", (file) => {
  watcher.watch(join(dir, "another"));
  const state = stateWith(HOST_KEY.private);
  write(file, file.endsWith(".gz") ? gzipSync(state) : state);
  expect(watcher.take()).toMatchObject([{ file: join(dir, file) }]);
});

test("a file that a kill has cut off is searched too", () => {
  write(`${STATE}.gz`, gzipSync(stateWith([HOST_KEY.private, base64(randomBytes(300))])).subarray(0, -100));
  expect(watcher.take()).toHaveLength(1);
});

test("a file is read again when it changes, and a leak counts even if it is gone when the test ends", () => {
  expect(foundIn("nothing")).toEqual([]);
  write(STATE, stateWith(HOST_KEY.private));
  watcher.look();
  rmSync(join(dir, "state"), { recursive: true });
  expect(watcher.endTest()).toBeDefined();
});

test("certificates, public keys, encrypted values and the code that we send are no secrets", () => {
  write("key.pem", pemOf(EC.privateKey, "pkcs8"));
  const request = (...flags: string[]): string =>
    String(
      execFileSync("openssl", ["req", "-new", "-key", join(dir, "key.pem"), "-subj", "/CN=a", ...flags]),
    );
  const harmless = [
    request(),
    request("-x509"),
    HOST_KEY.public,
    pemOf(EC.publicKey, "spki"),
    pemOf(RSA.publicKey, "pkcs1"),
    { ...SECRET, ciphertext: `v1:${base64(randomBytes(12))}:${base64(randomBytes(3_000))}` },
    "sed '/-----BEGIN PRIVATE KEY-----/,/-----END PRIVATE KEY-----/d'",
    compressedBundle(sentFiles(""))("true"),
    base64(randomBytes(100_000)),
  ];
  expect(foundIn(harmless)).toEqual([]);
});

describe("secret settings", () => {
  // Pulumi wrote these lines, with `pulumi config set --secret` and the passphrase `test`.
  const SALT = "v1:nS6OkgLWR8o=:v1:iiZuKf1ObxKJ/1OX:f5K72iFuVaY8mIHRq5cl88qzUN8edA==";
  /** http://u:pass%40word42@10.240.0.1:8701/etcd */
  const MIRROR =
    "v1:Mt8WB3oVRUdvXplf:d/mfyo/zuwvBd/WqXOK6BIKogjO/q5ajPmJEBGwC7T50tH52iR1KAMXnD6VzRiTvrq4b3pI4e3QoCD8=";
  /** team-of-the-year */
  const LABEL = "v1:zDPXm5ubSQTIIc89:epofu5rbwNGoinvUvgEt+lwiorkpm2maW68WwF2RdKE=";
  /** short */
  const SHORT = "v1:SivQ4ctpbMdr3SiW:Luivi2gpCSq6qreXV6/jKzy29YfK";

  function configure(...secrets: string[]): void {
    const entries = secrets.map((secret, index) => `    name${index}:\n      secure: ${secret}\n`);
    write("passphrase", "test");
    write(SETTINGS, `encryptionsalt: ${SALT}\nconfig:\n  etcd-on-gce:labels:\n${entries.join("")}`);
  }

  test.each([
    ["a whole value", { team: "team-of-the-year" }],
    ["a URL's password", "u:pass%40word42"],
    ["a URL's decoded password", 'user = "u:pass@word42"'],
    ["a password in base64", `Authorization: Basic ${base64("u:pass@word42")}`],
    ["a password in a compressed script", compressedBundle({ "a.py": "pass@word42\n" })("true")],
  ])("%s is found", (_, value) => {
    configure(MIRROR, LABEL);
    expect(foundIn(value)).toEqual(["a secret setting"]);
  });

  test("the rest of a URL, and the encrypted value in the history, are no secrets", () => {
    configure(MIRROR);
    expect(foundIn(["http://10.240.0.1:8701/etcd", { secure: MIRROR }])).toEqual([]);
  });

  test("a value is reported once it becomes a secret, even after the setting is removed", () => {
    expect(foundIn("team-of-the-year")).toEqual([]);
    configure(LABEL);
    expect(watcher.take()).toEqual([]);
    configure();
    expect(foundIn(["team-of-the-year"])).toEqual(["a secret setting"]);
  });

  test.each([
    ["is too short to search for", SHORT],
    ["cannot be decrypted", LABEL.replace(/:[^:]+:/, ":AAAAAAAAAAAAAAAA:")],
  ])("a secret that %s fails the test, instead of going unchecked", (_, secret) => {
    configure(secret);
    expect(watcher.endTest()?.message).toContain("a setting that cannot be checked");
  });
});
