import { createPrivateKey, X509Certificate } from "node:crypto";
import { join } from "node:path";
import { readStackExport } from "../../core/stackExport.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram.ts";
import { DATA_DISK } from "../e2e/harness/takeover.ts";

// Which runs replace the certificates' keys. That is up to Pulumi's engine, so one member is enough.

const HOSTS = controllers(1);
const LEAF_KEYS = ["controller-0", "etcd-client", "kubernetes"].map((name) => `etcd-pki-${name}-key`);
const lab = new Lab();
const cluster = new Cluster(lab);
/** Every public key that the state has had. */
const seen = new Set<string>();
let oldProgram: string;

/** The release 0.15.0 stands for the formats up to 35132126, in which the keys have no trigger. */
const oldUp = () => lab.must(...UP, "-C", oldProgram);

beforeAll(async () => {
  await lab.boot();
  await lab.unset("deletionProtection");
  oldProgram = programOf(commitOf("0.15.0"), lab);
  await lab.set({ etcdVersion: RECOMMENDED, ...sumOf(RECOMMENDED), controllerCount: "1" });
  await lab.set({ "caTrusted[0]": "1", "caTrusted[1]": "2", caActive: "2" });
  await oldUp();
});
afterAll(() => lab.down());

/** The public half of every key in the state, by resource name. */
async function publicKeys(): Promise<Map<string, string>> {
  const keys = readStackExport(await lab.plainState()).filter(({ type }) => type.endsWith(":PrivateKey"));
  return new Map(keys.map(({ name, outputs }) => [name, String(outputs.publicKeyPem)]));
}

/** Returns the keys that `act` replaces, and expects that none is an earlier one and that etcd keeps running. */
async function keysReplacedBy(act: () => Promise<unknown>): Promise<string[]> {
  const [before, pids] = [await publicKeys(), await cluster.pids(HOSTS)];
  for (const key of before.values()) seen.add(key);
  await act();
  const replaced = [...(await publicKeys())].filter(([name, key]) => before.get(name) !== key);
  expect(replaced.filter(([, key]) => seen.has(key))).toEqual([]);
  expect(await cluster.pids(HOSTS)).toEqual(pids);
  return replaced.map(([name]) => name).sort();
}

/** Expects that the outputs have a matching certificate and key, and that nothing is left to change. */
async function expectSettled(): Promise<void> {
  const { etcdClientCertPem, etcdClientKeyPem } = await lab.outputs();
  const key = createPrivateKey(String(etcdClientKeyPem));
  expect(new X509Certificate(String(etcdClientCertPem)).checkPrivateKey(key)).toBe(true);
  await lab.must("pulumi", "preview", "--non-interactive", "--expect-no-changes");
}

/** Runs an `up` that the controller refuses after Pulumi has issued the certificates, so the outputs stay behind. */
async function failedUp(caActive: string): Promise<void> {
  const marker = `${DATA_DISK}/restore-in-progress`;
  const restore = JSON.stringify({ backup: "gs://backups/other.db", source: "gs://backups/other.db" });
  await lab.onHost("controller-0", "sh", "-c", `echo '${restore}' >${marker}`);
  await lab.upRefused({ caActive });
  await lab.onHost("controller-0", "rm", marker);
  expect((await lab.outputs()).settings).not.toMatchObject({ caActive: Number(caActive) });
}

test("a takeover alone replaces no key while the second CA is active", async () => {
  expect(await keysReplacedBy(() => lab.mustUp())).toEqual([]);
  await expectSettled();
});

test("a change of caActive in the run that takes over replaces the certificates' keys, by a saved plan", async () => {
  await oldUp();
  expect(await lab.plainState()).not.toMatch(/"replacementTrigger": ?"2"/);
  const plan = join(lab.dir, "plan.json");
  await lab.set({ caActive: "1" });
  await lab.must("pulumi", "preview", "--non-interactive", "--save-plan", plan);
  expect(await keysReplacedBy(() => lab.mustUp({}, "--plan", plan))).toEqual(LEAF_KEYS);
  await expectSettled();
});

test("the guard asks for a second look at step 2, and the plan says who needs the new keys", async () => {
  await lab.set({ caActive: "2" });
  const { stdout } = await lab.must("tool", "preview");
  expect(stdout).toContain("Take a second look: this run changes the signing CA.");
  expect(stdout.replace(/\s+/g, " ")).toContain("The API servers need their new certificates and keys");
});

test("the rerun of a failed step 2 keeps the keys that it has generated", async () => {
  expect(await keysReplacedBy(() => failedUp("2"))).toEqual(LEAF_KEYS);
  expect(await keysReplacedBy(() => lab.mustUp())).toEqual([]);
  await expectSettled();
});

test("reverting a failed change of caActive brings no earlier key back", async () => {
  expect(await keysReplacedBy(() => failedUp("1"))).toEqual(LEAF_KEYS);
  expect(await keysReplacedBy(() => lab.mustUp({ caActive: "2" }))).toEqual(LEAF_KEYS);
  await expectSettled();
});

test("RSA keys are replaced too, even by a run whose refresh has already recorded the new trigger", async () => {
  expect(await keysReplacedBy(() => lab.mustUp({ certKeyAlgorithm: "RSA" }))).toEqual(LEAF_KEYS);
  const up = () => lab.mustUp({ caActive: "1" }, "--refresh", "--run-program");
  expect(await keysReplacedBy(up)).toEqual(LEAF_KEYS);
  await expectSettled();
});
