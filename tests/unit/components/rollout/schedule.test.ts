import { build, cloudOf, marksOf } from "../build.ts";
import type { Graph } from "../mocks.ts";

// These tests check what the real resources wait for. rollout.test.ts tests the order itself.

const OTHER_TYPE = { machineType: "e2-standard-4" };
const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

/** When a resource was registered. A component and its main child share a name, and the child is meant. */
function positionOf(graph: Graph, name: string): number {
  return graph.resources.indexOf(graph.one(name));
}

function expectOrder(graph: Graph, ...names: string[]): void {
  expect(names.toSorted((a, b) => positionOf(graph, a) - positionOf(graph, b))).toEqual(names);
}

const restoresIn = (graph: Graph) =>
  graph.byType(":Command").flatMap(({ name }) => (name.includes("-restore-") ? [name] : []));

test("in an existing cluster, a controller's addresses, disk and VM wait for the VM before it", async () => {
  const raw = { sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' };
  const graph = await build(raw, raw);
  for (const part of ["-address", "-external-address", "-data", ""]) {
    expectOrder(graph, "controller-0", `controller-1${part}`);
    expectOrder(graph, "controller-1", `controller-2${part}`);
  }
  expect(graph.questions).toEqual([]);
});

test("every bootstrap comes before the first converge, and members converge in order", async () => {
  const graph = await build({ etcdVersion: "3.5.33" }, {});
  for (const index of [0, 1, 2]) expectOrder(graph, `member-${index}-bootstrap`, "member-0-converge");
  expectOrder(graph, "member-0-converge", "member-1-converge", "member-2-converge", "etcd-membership");
});

test("recorded dependencies are the same whatever the run does, so saved plans and --target hold", async () => {
  const dependencies = ({ options }: Graph) =>
    Object.fromEntries([...options].map(([name, { dependencies }]) => [name, dependencies.toSorted()]));
  const first = dependencies(await build({ restoreFrom }));
  expect(dependencies(await build({ restoreFrom, ...OTHER_TYPE }, { restoreFrom }))).toEqual(first);
});

test.each([
  ["image", "projects/debian-cloud/global/images/family/debian-13"],
  ["machineType", "n2-standard-4"],
  ["bootDiskSizeGb", "30"],
  ["canIpForward", "false"],
  ["serviceAccountEmail", "a@p.iam.gserviceaccount.com"],
  ["backupBucket", "my-backups"],
])("changing %s checks the stop rule before each VM", async (name, value) => {
  const last = { deletionProtection: "false" };
  const { questions } = await build({ ...last, [name]: value }, last);
  expect(questions.filter((one) => one.startsWith("may-stop"))).toEqual(
    [0, 1, 2].map((index) => `may-stop controller-${index}`),
  );
});

test("changing the backup bucket stops no VM", async () => {
  expect((await build({ backupBucket: "b-2" }, { backupBucket: "b-1" })).questions).toEqual([]);
});

test("a VM of format b4a7ead, with its fingerprint in a label, is adopted without querying a controller", async () => {
  expect(marksOf()).toEqual({
    "controller-0": "22731c77f3ff9435",
    "controller-1": "1b8a4659e7ae10de",
    "controller-2": "ba7feb1712f8b315",
  });
  expect(marksOf({ sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' })["controller-1"]).toBe(
    "88d02a5c2c17a556",
  );
  const earlier = { metadata: {}, labels: { "etcd-vm-fingerprint": "1b8a4659e7ae10de" } };
  expect((await build({}, {}, cloudOf({}, earlier))).questions).toEqual([]);
});

test("a change of the VMs leaves their labels alone, or a retry after a failed start would get error 412", async () => {
  const labels = async (raw = {}) => (await build(raw, {})).one("controller-0").inputs.labels;
  expect(await labels(OTHER_TYPE)).toEqual(await labels());
});

test("only a cluster that does not exist yet names founders in bootstrap", async () => {
  const grown = await build({ controllerCount: "5" }, {});
  expect(grown.one("member-1-bootstrap").inputs.create).toContain('"founders": ""');
  expect(grown.optionsOf("member-1-bootstrap").ignoreChanges).toEqual(["create"]);
});

describe("a restore", () => {
  test("comes after every install and before any bootstrap", async () => {
    const graph = await build({ restoreFrom }, {});
    expect(restoresIn(graph)).toHaveLength(3);
    for (const restore of restoresIn(graph)) {
      for (const index of [0, 1, 2])
        expectOrder(graph, `member-${index}-install`, restore, `member-${index}-bootstrap`);
      expect(graph.one(restore).inputs.create).toContain(`"backup": "${restoreFrom}"`);
      expect(graph.optionsOf(restore).ignoreChanges).toEqual(["create", "connection"]);
    }
    expect(graph.questions).toEqual([
      ...Array(3).fill("restore-state"),
      "may-restore",
      ...Array(3).fill("restore-state"),
    ]);
  });

  test("is not repeated in the next run, so a controller that is added later restores nothing", async () => {
    const graph = await build({ restoreFrom, controllerCount: "5" }, { restoreFrom });
    expect(restoresIn(graph)).toHaveLength(5);
    for (const name of restoresIn(graph)) expect(graph.one(name).inputs.create).toContain('"backup": ""');
  });
});
