import { assess } from "../../../../cli/health/health";
import type { FakeMember } from "../commands/fakeControllers";
import { evidenceOf, NO_QUORUM, STOPPED } from "./evidence";

const SSH = "npx --no etcd-on-gce ssh --stack prod controller-1 sudo";
const UNREADABLE = { ...STOPPED, data: "unreadable" } as const;
const UNMOUNTED = { ...STOPPED, data: "unknown", dataDisk: null } as const;

const judged = (...members: FakeMember[]) => assess(evidenceOf({ members }));

test("unreadable data is moved aside for a rejoin while all other members are healthy", () => {
  const { findings, nextCommand } = judged({}, UNREADABLE, {});
  expect(findings).toMatchObject([{ id: "data-unreadable", member: "controller-1" }]);
  expect(nextCommand?.split(" && ")).toEqual([
    `${SSH} systemctl stop etcd`,
    `${SSH} mv /mnt/disks/etcd/data/member /mnt/disks/etcd/archive-20300101T120000Z`,
    "pulumi up --replace '**::member-1-converge' --stack prod",
  ]);
});

test.each<[string, FakeMember[]]>([
  ["it is the only member", [UNREADABLE]],
  ["another member is stopped", [NO_QUORUM, UNREADABLE, STOPPED]],
  ["another member's data is unreadable too", [NO_QUORUM, UNREADABLE, UNREADABLE]],
  ["the others are split", [{}, UNREADABLE, { clusterId: "1" }]],
  ["the others' data differs", [{}, UNREADABLE, { isBehind: { "controller-0": true } }]],
  ["another of five members is silent", [{}, UNREADABLE, {}, {}, "lost"]],
])("unreadable data stays in place if %s", (_, members) => {
  const finding = judged(...members).findings.find(({ id }) => id === "data-unreadable");
  expect(finding?.advice).toMatch(/leave that data in place/i);
  expect(finding?.command).toBeUndefined();
});

test("unmounted disks are mounted, not restored, even if they are a majority", () => {
  const { findings, nextCommand } = judged(NO_QUORUM, UNMOUNTED, UNMOUNTED);
  expect(findings.map(({ id }) => id)).toEqual(["no-quorum", "data-disk-unmounted", "data-disk-unmounted"]);
  expect(nextCommand).toBe(`${SSH} systemctl start --no-block etcd`);
});

test("a new VM has no etcd to start, so Pulumi mounts its disk", () => {
  expect(judged({}, { ...UNMOUNTED, version: "" }, {}).nextCommand).toBe("pulumi up --refresh --stack prod");
});
