import { renderStatus } from "../../../../cli/status/render.ts";
import { statusReport } from "../../../../cli/status/report.ts";
import type { FakeMember } from "../commands/fakeControllers.ts";
import { MEMBER_LIST, report } from "../verify/cluster.ts";
import { verified } from "../verify/verified.ts";
import { backupAt, evidenceOf, NO_QUORUM, NOW, OWN_BACKUPS, type Situation, STOPPED } from "./evidence.ts";

// What `status` and `verify` say about members that pass etcd's own health check.

const SSH = "npx --no etcd-on-gce ssh --stack prod controller-1 sudo";

const status = (situation: Situation) => statusReport(evidenceOf(situation));
const onSecond = (member: FakeMember): Situation => ({ members: [{}, member, {}] });
const cellsOf = (check: string, situation: Situation) =>
  verified(situation).rows.find((row) => row.check === check)?.cells;

describe("a disk", () => {
  const used = (spacePercent: number, inodesPercent: number) => ({ spacePercent, inodesPercent });

  test.each([
    ["boot", "91% of its space", { bootDisk: used(91, 5) }, "-ah -t 100M /"],
    ["boot", "100% of its inodes", { bootDisk: used(20, 100) }, "--inodes -t 10000 /"],
    ["data", "96% of its space", { dataDisk: used(96, 1) }, "-ah -t 100M /mnt/disks/etcd"],
  ])("is reported if the %s disk has used %s", (disk, share, member, du) => {
    expect(status(onSecond(member))).toMatchObject({
      notices: [{ id: `${disk}-disk-full`, problem: `The ${disk} disk of controller-1 has used ${share}.` }],
      nextCommand: `${SSH} du -x ${du}`,
    });
    expect(cellsOf(`${disk} disk`, onSecond(member))).toEqual(["ok", "DRIFT", "ok"]);
  });

  test("with just enough room is not reported", () => {
    expect(status(onSecond({ bootDisk: used(90, 90), dataDisk: used(95, 95) })).notices).toEqual([]);
  });

  test("comes before the up and the backup that have failed for lack of space", () => {
    const full = { bootDisk: used(100, 5), backups: { ...OWN_BACKUPS, failure: "BOOT_DISK_FULL" } };
    const situation = { ...onSecond(full), bucket: [backupAt(1)], pendingPhases: ["membership"] };
    for (const findings of [status(situation).notices, verified(situation).findings])
      expect(findings.map(({ id }) => id)).toEqual(["boot-disk-full", "up-unfinished", "backup-failed"]);
  });
});

describe("crashes", () => {
  const time = NOW.getTime() / 1000 - 30;
  const crashed = (count: number, areAcknowledged: boolean) =>
    onSecond({ crashes: { windowHours: 24, count, last: { time, result: "oom-kill" }, areAcknowledged } });

  test("are reported with the command that prints the log before the last one", () => {
    const problem =
      "etcd on controller-1 has crashed 7 times in the last 24 hours, most recently at 2030-01-01 11:59:30 UTC (oom-kill).";
    expect(status(crashed(7, false))).toMatchObject({
      notices: [{ id: "member-crashed", problem, advice: expect.stringContaining("reset-failed") }],
      nextCommand: `${SSH} journalctl -u etcd --since @${time - 60} --until @${time + 1} --no-pager`,
    });
  });

  test.each([
    [1, false, "due"],
    [2, false, "DRIFT"],
    [2, true, "due"],
  ])("%i of them (acknowledged: %s) are %s in verify", (count, areAcknowledged, cell) => {
    expect(cellsOf("crashes", crashed(count, areAcknowledged))).toEqual(["ok", cell, "ok"]);
  });

  test("that could not be counted are not ok", () => {
    expect(cellsOf("crashes", { unchecked: { "crashes of controller-1": "no journal" } })).toEqual([
      "ok",
      "-",
      "ok",
    ]);
  });
});

describe("the cluster", () => {
  const LEADER = { role: "leader" } as const;
  const ALONE = { ...LEADER, memberIds: { "controller-1": "ffed16798470cab5" } };

  test.each<[string, FakeMember[]]>([
    ["two healthy members lead", [LEADER, LEADER, {}]],
    ["one has another cluster ID", [LEADER, { clusterId: "1234" }, {}]],
    ["one has forced a new cluster, and the other leader does not answer", ["lost", ALONE, {}]],
  ])("is split if %s", (_, members) => {
    const found = status({ members });
    expect([found.isHealthy, found.acceptsWrites, found.notices[0]?.id]).toEqual([
      false,
      null,
      "cluster-split",
    ]);
    expect(renderStatus(found, NOW)).toMatch(/^The cluster is split/);
  });

  test.each<[string, FakeMember]>([
    ["is stopped", STOPPED],
    ["is cut off, and has outdated information", { ...ALONE, ...NO_QUORUM }],
    ["could not read its member list", { memberIds: null }],
  ])("is not split if a member %s", (_, member) => {
    expect(status({ members: [LEADER, member, {}] }).notices.map(({ id }) => id)).not.toContain(
      "cluster-split",
    );
  });

  test("that is split has one fix in verify: to save the data of every part", () => {
    const alone = report({ members: MEMBER_LIST.split("\n").slice(1, 2) });
    const { findings } = verified({ members: [LEADER, ALONE, {}], reports: [report(), alone, report()] });
    expect(findings.map(({ id }) => id)).toEqual(["cluster-split", "member-list-differs", "leader-differs"]);
    expect(findings[0]?.found).toContain("controller-1 leads a cluster of 1;");
    for (const { fix } of findings) expect(fix).toContain("--on controller-1 --output ~/controller-1.db");
  });
});
