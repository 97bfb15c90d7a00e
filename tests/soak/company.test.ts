import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { issue, type KeyPair, LEAF_EXTENSIONS, makeRoot } from "../companyPki.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { keyLines, leaks } from "../e2e/harness/secrets.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// One cluster downloads etcd from a bucket, and then gets tags, metadata, etcd flags and a company's CA while
// clients write to it.

const HOSTS = controllers(3);
const RELEASE = `v${RECOMMENDED}/etcd-v${RECOMMENDED}-linux-amd64.tar.gz`;

const root = makeRoot();
const ca = issue(root, { keyType: "P-384" });
const sibling = issue(root, { name: "Example web CA" });

const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;

beforeAll(async () => {
  await lab.must("build", "storage");
  await lab.boot();
  mkdirSync(join(lab.dir, "buckets/releases"), { recursive: true });
  const tarball = join(readToolchain().mirrorDir, RELEASE);
  await mustType(lab.dir, [`gcloud storage cp ${tarball} gs://releases/etcd/${RELEASE}`]);
});
afterAll(() => lab.down());

function fileWith(content: string): string {
  const file = join(lab.dir, createHash("sha256").update(content).digest("hex"));
  writeFileSync(file, content, { mode: 0o600 });
  return file;
}

/** Sets the CA as docs/operate/certificates.md does, with the real CLI and the PEM text on stdin. */
async function setCa(name: string, { cert, key }: KeyPair): Promise<void> {
  await mustType(lab.dir, [
    `pulumi config set --path etcd-on-gce:caCertificates.${name} <${fileWith(cert)} &&\n`,
    `pulumi config set --path --secret etcd-on-gce:caPrivateKeys.${name} <${fileWith(key)}\n`,
  ]);
}

/** Asks controller-1 for its health, by one of its extra DNS names, with a client certificate from this issuer. */
async function curlAs(issuer: KeyPair, ...flags: string[]): Promise<string> {
  const { cert, key } = issue(issuer, { name: "client", extensions: LEAF_EXTENSIONS });
  const tls = ["--cacert", fileWith(ca.cert), "--cert", fileWith(cert + issuer.cert), "--key", fileWith(key)];
  const target = [
    "--resolve",
    "etcd-1.example.com:2379:10.240.0.11",
    "https://etcd-1.example.com:2379/health",
  ];
  const curl = ["curl", "-sS", "--noproxy", "*", "--max-time", "30", ...tls, ...flags, ...target];
  const { stdout, stderr } = await lab.inNetwork(curl, { reject: false });
  return stdout + stderr;
}

test("the release comes from a private bucket, once the command in the error has granted access", async () => {
  const settings = {
    ...CLIENTS_MAY_REACH,
    etcdVersion: RECOMMENDED,
    etcdDownloadBaseUrl: "gs://releases/etcd",
  };
  const output = await lab.upRefused(settings);
  const [grant = ""] =
    /gcloud storage buckets add-iam-policy-binding .*?\.gserviceaccount\.com/.exec(output) ?? [];
  expect([grant, output]).toEqual([
    expect.stringContaining("gs://releases"),
    expect.stringContaining("STORAGE_REFUSED"),
  ]);
  await mustType(lab.dir, [grant]);
  await lab.mustUp();
  expect(await cluster.versions(HOSTS)).toEqual(Array(3).fill(RECOMMENDED));
  clients = await startClients(lab, { clients: 2, rate: 10, seconds: 3000 });
});

test("tags, metadata and DNS names change in place", async () => {
  const pids = await cluster.pids(HOSTS);
  await lab.mustUp({
    networkTags: "allow-google-apis",
    vmMetadata: "enable-osconfig=TRUE",
    memberDnsNames: "etcd-%d.example.com",
    extraSans: "api.example.com",
  });
  expect(await lab.api("GET", "zones/us-west1-b/instances/controller-1")).toMatchObject({
    tags: { items: expect.arrayContaining(["controller", "allow-google-apis"]) },
    metadata: { items: expect.arrayContaining([{ key: "enable-osconfig", value: "TRUE" }]) },
  });
  expect(await cluster.pids(HOSTS)).toEqual(pids);
});

test("one rolling restart applies the flags, and makes the members trust the company's intermediate", async () => {
  await setCa("ca-2", ca);
  await lab.mustUp({
    caTrusted: "1,2",
    "etcdFlags.auto-compaction-retention": "2h",
    "etcdFlags.election-timeout": "2500",
    "etcdFlags.heartbeat-interval": "500",
    "etcdFlags.tls-min-version": "TLS1.3",
  });
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  for (const host of HOSTS)
    expect(await cluster.flags(host)).toEqual(
      expect.arrayContaining(["ETCD_AUTO_COMPACTION_RETENTION=2h", "ETCD_TLS_MIN_VERSION=TLS1.3"]),
    );
  await clients.refreshCredentials();
});

test("the rotation ends with the intermediate as the only trusted CA", async () => {
  await lab.mustUp({ caActive: "2" });
  expect(lab.membersTakenDown()).toEqual([]);
  await clients.refreshCredentials();
  await lab.mustUp({ caTrusted: "2" });
  expect((await lab.outputs()).caCertPem).toBe(ca.cert);
  await clients.refreshCredentials();
  await cluster.expectAsDeclared();
});

test("a client of the intermediate connects by name, and a sibling CA's client or a TLS 1.2 client cannot", async () => {
  expect(await curlAs(ca)).toContain('"health":"true"');
  // A member may close the connection before curl has read its alert.
  expect(await curlAs(sibling)).toMatch(/^curl: \((16|35|55|56)\)/);
  expect(await lab.onHost("controller-1", "journalctl", "-u", "etcd", "-o", "cat")).toContain(
    "unknown authority",
  );
  expect(await curlAs(ca, "--tls-max", "1.2")).toContain("alert protocol version");
});

test("the CA's key is in no log and not readable in the settings, and no write was lost", async () => {
  const everything = [...lab.printed, lab.settings()].join("\n");
  expect(leaks(keyLines(ca.key).lines, everything)).toEqual([]);
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
  await expectNothingLost(clients, "a company's settings", { longestGapMs: "unlimited" });
});

test("the guard finds nothing to change, and reports a different CA under the same number as unsafe", async () => {
  expect((await lab.must("preview")).output).toContain("Safe: nothing changes.");
  await setCa("ca-2", sibling);
  const { status, output } = await lab.run("preview");
  expect([status, output]).toEqual([1, expect.stringContaining("a CA cannot be swapped in one step")]);
});

test("once the CA has expired, the same change is accepted, and the data survives", async () => {
  lab.allowsOverlappingStops("members whose CA has expired trust no one, so they all restart at once");
  await lab.must("etcdctl", "put", "kept", "value");
  const expired = issue(root, { expired: true }).cert;
  for (const host of HOSTS) {
    await lab.onHost(host, "sh", "-c", `echo ${btoa(expired)} | base64 -d >/etc/etcd/ca.pem`);
    await lab.onHost(host, "systemctl", "kill", "-s", "KILL", "etcd");
  }
  await lab.editState(({ urn, outputs }) => {
    if (urn.includes("::pulumi:pulumi:Stack::"))
      Object.assign(outputs.settings as object, { caCertificates: { "ca-2": expired } });
  });
  await lab.mustUp();
  for (const host of HOSTS)
    expect(await lab.onHost(host, "cat", "/etc/etcd/ca.pem")).toBe(sibling.cert.trim());
  expect((await lab.must("etcdctl", "get", "kept", "--print-value-only")).stdout.trim()).toBe("value");
  await cluster.expectAsDeclared();
});
