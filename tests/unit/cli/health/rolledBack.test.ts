import { assess } from "../../../../cli/health/health.ts";
import { backupAt, evidenceOf, STOPPED } from "./evidence.ts";

const FROM_SNAPSHOT = { ...STOPPED, isRolledBack: true };

test("a member whose disk was made from a snapshot is told to rejoin", () => {
  expect(assess(evidenceOf({ members: [{}, FROM_SNAPSHOT, {}] }))).toMatchObject({
    findings: [{ id: "data-rolled-back", member: "controller-1" }],
    nextCommand: "pulumi up --replace '**::member-1-converge' --stack prod",
  });
});

test("a majority of such disks needs a restore, preferably from an original one", () => {
  const { findings, nextCommand } = assess(evidenceOf({ members: [FROM_SNAPSHOT, FROM_SNAPSHOT, STOPPED] }));
  expect(findings[0]?.id).toBe("majority-data-lost");
  expect(nextCommand).toBe("npx --no etcd-on-gce restore --stack prod controller-2");
});

test("if only such disks are left, a backup may be newer, so the next command lists the backups", () => {
  const members = [FROM_SNAPSHOT, FROM_SNAPSHOT, FROM_SNAPSHOT];
  expect(assess(evidenceOf({ members, bucket: [backupAt(0.5)] })).nextCommand).toMatch(/ backup .*list/);
  expect(assess(evidenceOf({ members })).nextCommand).toMatch(/ restore .*controller-0$/);
});
