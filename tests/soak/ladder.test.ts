import { renderAdvisedFlags } from "../../core/controller/advisedFlags.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { expectNobodyMarked } from "../e2e/harness/membership.ts";
import { needsRelease } from "../e2e/harness/recommended.ts";
import { restore, takeSnapshot, upAfterRestore } from "../e2e/harness/restorePage.ts";

/**
 * Tests the documented upgrade and downgrade path on idle clusters. etcd 3.4 does not save its consistent index unless
 * a key is written after the last membership change. Under load, these tests would pass whatever the program did.
 */

/** 3.5 can mark members as removed when it replays a cluster's history, and 3.6 acts on those marks. */
const TO_3_6 = ["3.5.37", "3.6.18"];
/** 3.7 panics on a v2 request that is left in the raft log. */
const TO_3_7 = [...TO_3_6, "3.7.3"];
/** The downgrades use etcd's downgrade API. */
const UP_AND_DOWN = [...TO_3_7, "3.6.18", "3.5.37"];

interface Before {
  readonly what: string;
  readonly from: string;
  readonly count: number;
  readonly change: (lab: Lab) => Promise<unknown>;
  readonly ladder: readonly string[];
}

const nothing = async () => undefined;
const grow = (to: number) => (lab: Lab) => lab.mustUp({ controllerCount: String(to) });

/** Wipes a member's data, and lets it rejoin under a new ID. */
async function rejoin(lab: Lab): Promise<void> {
  await lab.must("wipe", "controller-1");
  await lab.mustUp({}, "--replace", "**::member-1-converge");
}

/** Restores a snapshot of a cluster in which no key was ever written. */
async function restored(lab: Lab): Promise<void> {
  await upAfterRestore(lab, await restore(lab, controllers(3), await takeSnapshot(lab), "3.4"));
}

/** 3.4 answers this with a v2 request in its raft log, which 3.6 cannot read. */
const askForHealth = (lab: Lab) => lab.onHost("controller-0", "curl", "-fsS", "http://127.0.0.1:2381/health");

const BEFORE: readonly Before[] = [
  { what: "empty", from: "3.4.10", count: 3, change: nothing, ladder: TO_3_6 },
  { what: "asked for its health", from: "3.4.10", count: 3, change: askForHealth, ladder: TO_3_7 },
  {
    what: "one member, asked for its health",
    from: "3.4.23",
    count: 1,
    change: askForHealth,
    ladder: UP_AND_DOWN,
  },
  { what: "one member, empty", from: "3.4.23", count: 1, change: nothing, ladder: TO_3_6 },
  { what: "grown from one to five", from: "3.4.23", count: 1, change: grow(5), ladder: TO_3_6 },
  { what: "shrunk from five to three", from: "3.4.23", count: 5, change: grow(3), ladder: TO_3_6 },
  { what: "a member replaced", from: "3.4.10", count: 3, change: rejoin, ladder: UP_AND_DOWN },
  { what: "restored by 3.4", from: "3.4.23", count: 3, change: restored, ladder: TO_3_6 },
];

// Later releases drop the v2 requests on which this one panics, so they would not notice if any were left.
needsRelease("3.7.3");

describe.each(BEFORE)("$what, from $from", ({ from, count, change, ladder }) => {
  const lab = new Lab();
  const cluster = new Cluster(lab);

  beforeAll(async () => {
    await lab.boot();
    await lab.mustUp({ etcdVersion: from, controllerCount: String(count) });
    await change(lab);
  });
  afterAll(() => lab.down());

  test.each(ladder.map((version, step) => [step + 1, version]))(
    "step %i, to %s: no member is marked as removed",
    async (_step, version) => {
      const before = await cluster.memberIds();
      await lab.mustUp({ etcdVersion: version });
      const hosts = controllers(Object.keys(before).length);
      expect(await cluster.versions(hosts)).toEqual(hosts.map(() => version));
      expect(await cluster.memberIds()).toEqual(before);
      const flags = renderAdvisedFlags(version).match(/(?<==)ETCD_.+/g) ?? [];
      for (const host of hosts) expect(await cluster.flags(host)).toEqual(expect.arrayContaining(flags));
      for (const host of hosts) expect(await cluster.flags(host)).not.toContain("ETCD_SNAPSHOT_COUNT=1");
      await expectNobodyMarked(lab, hosts);
      const { stdout } = await lab.must("etcdctl", "get", "", "--prefix", "--keys-only");
      expect(stdout).not.toContain("etcd-on-gce/");
    },
  );
});
