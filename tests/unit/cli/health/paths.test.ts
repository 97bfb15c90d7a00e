import { gatherEvidence } from "../../../../cli/health/gatherEvidence.ts";
import { assess } from "../../../../cli/health/health.ts";
import { hasBlockedPath, requireQuorumWithout, uncheckedPaths } from "../../../../cli/health/paths.ts";
import { renderStatus } from "../../../../cli/status/render.ts";
import { statusReport } from "../../../../cli/status/report.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { changingControllers, type FakeMember, HEALTHY } from "../commands/fakeControllers.ts";
import { stackExport } from "../verify/cluster.ts";
import { verified } from "../verify/verified.ts";
import { evidenceOf, NO_QUORUM, NOW, STOPPED } from "./evidence.ts";

const BOTH = { client: false, peer: false };
const PEER = { client: true, peer: false };

/** A healthy member that gets this result from the controllers with these indexes. */
const probing = (result: { client: boolean | null; peer: boolean }, ...indexes: number[]) => ({
  reaches: {
    ...HEALTHY.reaches,
    ...Object.fromEntries(indexes.map((index) => [`controller-${index}`, result])),
  },
});
const findingsOf = (members: FakeMember[]) => assess(evidenceOf({ members })).findings;

test.each<[string, FakeMember[], string[]]>([
  [
    "a firewall on every controller",
    Array(3).fill(probing(BOTH, 0, 1, 2)),
    ["No controller can connect to another member on ports 2379 and 2380."],
  ],
  [
    "a firewall on one controller",
    [probing(BOTH, 1), {}, probing(BOTH, 1)],
    ["controller-0 and controller-2 cannot connect to controller-1 on ports 2379 and 2380."],
  ],
  [
    "a cut between two followers",
    [probing(PEER, 2), {}, probing(PEER, 0)],
    [
      "controller-0 cannot connect to controller-2 on port 2380. controller-2 cannot connect to controller-0 on port 2380.",
    ],
  ],
  [
    "two unrelated cuts",
    [probing(PEER, 1), {}, probing(PEER, 3), {}, {}],
    [
      "controller-0 cannot connect to controller-1 on port 2380.",
      "controller-2 cannot connect to controller-3 on port 2380.",
    ],
  ],
])("with %s, there is one finding for each cause", (_, members, problems) => {
  expect(findingsOf(members)).toMatchObject(problems.map((problem) => ({ id: "path-blocked", problem })));
});

test("a blocked path fails status and verify, and no reboot is suggested as the next step", () => {
  const members = [probing(PEER, 1), { rebootReasons: ["a new kernel"] }, {}];
  const report = statusReport(evidenceOf({ members }));
  expect(report).toMatchObject({ isHealthy: false, nextCommand: expect.stringContaining(" verify ") });
  expect(renderStatus(report, NOW)).toContain(
    "accepts writes, but some connections to its members are blocked.",
  );
  expect(verified({ members }).text).toMatch(/^network paths +ok +DRIFT +ok$/m);
});

test.each<[string, FakeMember, string[]]>([
  ["stopped", STOPPED, ["member-stopped"]],
  ["silent", "lost", ["member-unreachable"]],
  ["isolated", NO_QUORUM, ["member-isolated"]],
  ["joining", { state: "unhealthy", role: "learner" }, ["member-joining"]],
  ["being restarted", { lockHolder: "reboot-1/controller-1" }, []],
])("the paths to a member that is %s are not reported", (_, member, ids) => {
  expect(verified({ members: [{}, member, {}] }).text).toMatch(/^network paths +ok +- +ok$/m);
  expect(findingsOf([probing(BOTH, 1), member, probing(BOTH, 1)]).map(({ id }) => id)).toEqual(ids);
});

test("a probe without a result is not checked, and is no finding", () => {
  const members = [probing({ client: null, peer: true }, 1), {}, {}];
  expect(findingsOf(members)).toEqual([]);
  expect(Object.keys(uncheckedPaths(evidenceOf({ members }).members))).toEqual([
    "network paths of controller-1",
  ]);
});

test("a path that fails in only one of two rounds is not reported", async () => {
  const google = { read: async () => undefined, storage: { list: async () => [] } };
  const controllers = changingControllers([], [probing(BOTH, 1), probing(BOTH, 2)], [{}], [{}]);
  const { members } = await gatherEvidence(
    {},
    readStackExport(JSON.stringify(stackExport())),
    controllers,
    google,
  );
  expect(hasBlockedPath(members)).toBe(false);
});

describe("restarting controller-1", () => {
  const restart = (members: FakeMember[]) => () =>
    requireQuorumWithout("controller-1", evidenceOf({ members }).members);

  test("is refused if neither of the other members can connect to the other", () => {
    expect(restart([probing(PEER, 2), {}, probing(PEER, 0)])).toThrow("PEERS_DISCONNECTED");
  });

  test("is allowed if their path is blocked in only one direction", () => {
    expect(restart([probing(PEER, 2), {}, {}])).not.toThrow();
    expect(restart([{}, {}, probing(PEER, 0)])).not.toThrow();
  });
});
