import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readStackExport } from "../../core/stackExport.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { runBlock } from "../e2e/harness/page.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";
import { enginesOwn, forgedBy, logIn, opensEtcd, type Pair } from "./harness/thief.ts";

/** Runs the commands in docs/operate/certificates.md#replace-leaked-keys. After each rotation, a thief tries the keys stolen before it. */

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
let stolen: Keys;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp(CLIENTS_MAY_REACH);
  stolen = await keysNow();
});
afterAll(() => lab.down());

/**
 * Every private key and certificate in the state, by resource name. SSH keys are in OpenSSH format, the rest in PEM.
 */
type Keys = ReadonlyMap<string, string>;

async function keysNow(): Promise<Keys> {
  const resources = readStackExport(await lab.plainState());
  const texts = resources.map(({ name, outputs: { certPem, privateKeyOpenssh, privateKeyPem } }) => {
    const isSsh = /-(deploy|host)-key$/.test(name);
    return [name, certPem ?? (isSsh ? privateKeyOpenssh : privateKeyPem)] as const;
  });
  return new Map(texts.flatMap(([name, text]) => (text ? [[name, String(text)]] : [])));
}

const pairOf = (keys: Keys, name: string): Pair => ({
  cert: keys.get(`etcd-pki-${name}`) ?? "",
  key: keys.get(`etcd-pki-${name}-key`) ?? "",
});
const deployKeyOf = (keys: Keys) => keys.get("etcd-deploy-key") ?? "";

async function expectClean(): Promise<void> {
  await cluster.expectAsDeclared();
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
}

test("after the deploy key is rotated, every controller rejects the old one, and no member restarts", async () => {
  for (const host of HOSTS) expect(await logIn(lab, deployKeyOf(stolen), host)).toBe("in");
  const pids = await cluster.pids(HOSTS);
  await runBlock(lab, manualBlock("replace-deploy-key"));
  for (const host of HOSTS) {
    expect(await logIn(lab, deployKeyOf(stolen), host)).toMatch(/Permission denied/);
    expect(await logIn(lab, deployKeyOf(await keysNow()), host)).toBe("in");
  }
  expect(await cluster.pids(HOSTS)).toEqual(pids);
  await expectClean();
});

/** The public half of the key that a controller's sshd offers. */
const offeredBy = (host: string) => lab.onHost(host, "ssh-keyscan", "-t", "ed25519", "127.0.0.1");

test("after a host key is replaced, its controller offers another one, and no member has restarted", async () => {
  const [before, pids] = [await offeredBy("controller-1"), await cluster.pids(HOSTS)];
  await runBlock(lab, filledIn(manualBlock("replace-host-key"), { CONTROLLER: "controller-1" }));
  expect(await offeredBy("controller-1")).not.toBe(before);
  expect(await cluster.pids(HOSTS)).toEqual(pids);
  await expectClean();
});

test("the steps of 0.13.0 for a host key, with a targeted run and a reset, still replace it", async () => {
  const [key, before] = ["**:PrivateKey::controller-2-host-key", await offeredBy("controller-2")];
  await lab.mustUp({}, "--replace", key, "--target", key, "--target", "**:Instance::controller-2");
  await lab.must("reset", "controller-2");
  await lab.mustUp();
  expect(await offeredBy("controller-2")).not.toBe(before);
  await expectClean();
});

describe("stolen certificate and CA keys", () => {
  const LEAVES = ["kubernetes", "etcd-client", "controller-2"];
  const cas = filledIn(manualBlock("select-cas"), { OLD_CA: "1", NEW_CA: "2" });
  const both = cas + manualBlock("trust-both-cas");
  const alone = cas + manualBlock("drop-old-ca");
  const sign = cas + manualBlock("sign-with-new-ca");
  let clients: Workload;
  const pairs = new Map<string, Pair>();

  const open = async () => {
    const opened: string[] = [];
    for (const [name, pair] of pairs) if (await opensEtcd(lab, pair)) opened.push(name);
    return opened;
  };

  test("are accepted by etcd before the rotation", async () => {
    for (const name of LEAVES) pairs.set(name, pairOf(stolen, name));
    const ca = { cert: stolen.get("etcd-pki-ca-1") ?? "", key: stolen.get("etcd-pki-ca-1-key") ?? "" };
    pairs.set("forged by the CA's key", forgedBy(join(lab.dir, "forged"), ca));
    expect(await open()).toEqual([...pairs.keys()]);
  });

  test("do not work with the certificates from the new CA, for which no member restarts", async () => {
    clients = await startClients(lab);
    await runBlock(lab, both);
    await clients.refreshCredentials();
    const pids = await cluster.pids(HOSTS);
    await runBlock(lab, sign);
    expect(await cluster.pids(HOSTS)).toEqual(pids);
    await clients.refreshCredentials();
    const now = await keysNow();
    for (const name of LEAVES)
      expect(await opensEtcd(lab, { ...pairOf(now, name), key: pairOf(stolen, name).key })).toBe(false);
    // The old certificates stay valid for as long as their CA is trusted.
    expect(await open()).toEqual([...pairs.keys()]);
  });

  test("are rejected after the last step, while the new keys are accepted", async () => {
    await runBlock(lab, alone);
    expect(await open()).toEqual([]);
    const now = await keysNow();
    for (const name of LEAVES) {
      expect(await opensEtcd(lab, pairOf(now, name))).toBe(true);
      expect(await opensEtcd(lab, { ...pairOf(now, name), key: pairOf(stolen, name).key })).toBe(false);
    }
    await expectNothingLost(clients, "CA rotation", { longestGapMs: "unlimited" });
    await expectClean();
  });
});

test("the peer port rejects a client certificate, and with peerMembersOnly accepts only the member's own", async () => {
  const isPeer = (name: string, keys: Keys) => opensEtcd(lab, pairOf(keys, name), "2380/members");
  const keys = await keysNow();
  // This certificate's SANs include every controller's address.
  expect(await isPeer("kubernetes", keys)).toBe(true);
  expect(await isPeer("etcd-client", keys)).toBe(false);
  await lab.mustUp({ peerMembersOnly: "true" });
  expect(await isPeer("kubernetes", keys)).toBe(false);
  expect(await isPeer("etcd-client", keys)).toBe(false);
  expect(await isPeer("controller-1", keys)).toBe(true);
  expect(await isPeer("controller-2", keys)).toBe(false);
  await expectClean();
});

test("after the state is re-encrypted, the old passphrase no longer decrypts it", async () => {
  const old = readFileSync(join(lab.dir, "passphrase"), "utf8").trim();
  const dir = join(lab.dir, "moved");
  mkdirSync(join(dir, "state"), { recursive: true });
  writeFileSync(join(dir, "Pulumi.yaml"), "name: etcd-on-gce\nruntime: nodejs\n");
  const plain = join(dir, "plain.json");
  writeFileSync(plain, await lab.plainState(), { mode: 0o600 });
  const pulumi = enginesOwn(dir);
  for (const args of ["init lab", `import --file ${plain}`, "change-secrets-provider passphrase"])
    expect(await pulumi(old, ["stack", ...args.split(" ")], "new\nnew\n")).toMatchObject({ exitCode: 0 });
  const read = await pulumi("new", ["stack", "export", "--show-secrets"]);
  expect(read.stdout).toContain("PRIVATE KEY");
  const { exitCode, all } = await pulumi(old, ["stack", "export", "--show-secrets"]);
  expect(exitCode).not.toBe(0);
  expect(all).toContain("incorrect passphrase");
});
