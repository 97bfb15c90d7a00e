import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { settingsArgs } from "../../../../core/settings/index.ts";
import { issue, LEAF_EXTENSIONS } from "../../../companyPki.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { build, cloudOf, outputsOf } from "../build.ts";
import { type Graph, graphOf } from "../mocks.ts";

// What makes Pulumi replace the certificates' keys. tests/soak/rotatedKeys.test.ts shows that the real engine does.

const LEAF_KEYS = ["controller-0", "etcd-client", "kubernetes"].map((name) => `etcd-pki-${name}-key`);
const ROTATING = { controllerCount: "1", caTrusted: "1,2" };

/** Runs an `up` with `now` as `caActive`, after a successful one with `last`. */
function up(last: string, now: string, certKeyAlgorithm = "ECDSA"): Promise<Graph> {
  const before = { ...ROTATING, certKeyAlgorithm, caActive: last };
  return build({ ...before, caActive: now }, before);
}

/** Expects that all certificates' keys are declared alike, and returns how. */
function leafKeyIn(graph: Graph) {
  const [first, ...others] = LEAF_KEYS.map((name) => {
    const { ignoreChanges, replacementTrigger } = graph.optionsOf(name);
    return { inputs: graph.one(name).inputs, ignoreChanges, replacementTrigger };
  });
  expect(others).toEqual([first, first]);
  return first;
}

test("the certificates' keys follow caActive, unlike the keys of the CAs and of SSH", async () => {
  const graph = await up("1", "2");
  const triggered = graph
    .byType(":PrivateKey")
    .filter(({ name }) => graph.optionsOf(name).replacementTrigger);
  expect(triggered.map(({ name }) => name).sort()).toEqual(LEAF_KEYS);
  expect(leafKeyIn(graph)?.replacementTrigger).toBe("2");
});

describe.each([
  ["ECDSA", { ecdsaCurve: "P256" }, "rsaBits", 2048],
  ["RSA", { rsaBits: 2048 }, "ecdsaCurve", "P224"],
])(
  "an %s key, which has no trigger in the formats up to 35132126,",
  (algorithm, strength, unused, byDefault) => {
    test.each(["1", "2"])("keeps its inputs while CA %s stays active", async (active) => {
      expect(leafKeyIn(await up(active, active, algorithm))).toEqual({
        inputs: { algorithm, ...strength },
        ignoreChanges: [unused],
        replacementTrigger: active,
      });
    });

    test("gets another input whenever caActive changes, in either direction, and keeps its strength", async () => {
      const keys = [leafKeyIn(await up("1", "2", algorithm)), leafKeyIn(await up("2", "1", algorithm))];
      for (const key of keys)
        expect(key).toMatchObject({ inputs: { algorithm, ...strength }, ignoreChanges: [] });
      expect(new Set([undefined, byDefault, ...keys.map((key) => key?.inputs[unused])]).size).toBe(4);
    });
  },
);

test.each([
  [9, "9", false],
  [9, "10", true],
  [10, "10", false],
  [10, "9", true],
])(
  "in format f9972ad, whose certificates CA %s has signed, caActive %s replaces the keys: %s",
  async (signer, caActive, isReplaced) => {
    const [older, newer] = [issue(undefined), issue(undefined)];
    const leaf = issue(signer === 9 ? older : newer, { name: "kubernetes", extensions: LEAF_EXTENSIONS });
    const settings = { ...ROTATING, caTrusted: "9,10", caActive, sshReach: "internal" };
    const end = "2099-01-01T00:00:00Z";
    const lastOutputs = {
      ...outputsOf(settings),
      settings: undefined,
      caCertPem: older.cert + newer.cert,
      kubernetesCertPem: leaf.cert,
      certificateExpiry: { "ca-10": end, "ca-9": end },
    };
    const program = () =>
      new EtcdCluster("etcd", settingsArgs({ ...REQUIRED, ...settings }) as EtcdClusterArgs);
    const key = leafKeyIn(await graphOf(program, lastOutputs, cloudOf(settings)));
    expect([key?.replacementTrigger, key?.inputs.rsaBits !== undefined]).toEqual([caActive, isReplaced]);
  },
);
