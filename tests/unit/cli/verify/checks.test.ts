import type { CheckReport } from "../../../../client/requests.ts";
import { NO_QUORUM, STOPPED } from "../health/evidence.ts";
import { differing, MEMBER_LIST, report, stackExport } from "./cluster.ts";
import { verified } from "./verified.ts";

/** Returns the findings when controller-1 sends this report, and the others report no drift. */
const found = (said: CheckReport) => verified({ reports: [report(), said, report()] }).findings;
const withMembers = (list: string) => found(report({ members: list.split("\n").filter(Boolean) }));

test("a node's difference keeps its ID, and gets a manual fix only where the phases cannot help", () => {
  expect(found(differing("unit", "unit-state", "unit ActiveState", "active", "failed"))).toEqual([
    {
      id: "unit-state",
      where: "controller-1",
      check: "unit",
      what: "unit ActiveState",
      declared: "active",
      found: "failed",
      fix: "pulumi up --replace '**::member-1-install' --stack prod",
      command: "pulumi up --replace '**::member-1-install' --stack prod",
      deploys: true,
      isReminder: false,
      isConsequence: false,
      isOnHold: false,
    },
  ]);
  expect(found(differing("unit", "unit-drop-in", "any wording", "", "/etc/x.conf"))).toMatchObject([
    { declared: "none", fix: expect.stringContaining("remove the drop-in") },
  ]);
});

test.each([
  ["data-unreadable", { data: "unreadable" }, "sudo mv"],
  ["data-disk-unmounted", { data: "unknown", dataDisk: null }, "systemctl start"],
] as const)("%s is listed first, and its symptoms have the same fix", (id, status, words) => {
  const reports = [
    report(),
    differing("unit", "unit-state", "unit ActiveState", "active", "failed"),
    report(),
  ];
  const fix = expect.stringContaining(words);
  expect(verified({ members: [{}, { ...STOPPED, ...status }, {}], reports }).findings).toMatchObject([
    { id, fix },
    { id: "unit-state", fix },
  ]);
});

test("every difference of a VM whose data disk was deleted has the fix that status gives", () => {
  const reports = [
    report(),
    differing("unit", "unit-state", "unit ActiveState", "active", "failed"),
    report(),
  ];
  const deleted = {
    id: "cloud-resource-deleted",
    member: "controller-1",
    row: ["disks", "disk controller-1-data", "exists"],
    problem: "deleted",
    advice: "",
    command: "pulumi up --refresh --stack prod",
  } as const;
  const { findings } = verified({
    members: [{}, { ...STOPPED, data: "unknown", dataDisk: null }, {}],
    machines: { 1: { hasDisk: false } },
    cloud: { differences: [deleted], unchecked: {} },
    reports,
  });
  const fix = expect.stringMatching(
    /--no-deletion-protection && gcloud compute instances delete controller-1 /,
  );
  expect(findings).toMatchObject([
    { id: "disk-missing", fix },
    { id: "cloud-resource-deleted", fix },
    { id: "unit-state", fix },
  ]);
});

test("a check that a node omits does not pass", () => {
  const { differences } = report();
  delete differences.files;
  expect(found(report({ differences }))).toMatchObject([{ check: "files", found: "none" }]);
});

test("an extra, missing or changed member is drift", () => {
  const lines = MEMBER_LIST.split("\n");
  const more = `${MEMBER_LIST}\naaaa, unstarted, , https://10.240.0.13:2380, , true`;
  for (const list of [more, lines.slice(1).join("\n"), MEMBER_LIST.replace("f98d", "a98d"), ""]) {
    expect(withMembers(list)).toMatchObject([{ check: "member list", where: "controller-1" }]);
  }
  expect(withMembers(lines.reverse().join("\n"))).toEqual([]);
});

test.each(["https://controller-2:2380", "https://10.240.0.12:2380,https://controller-2:2380"])(
  "a member whose peer URL is %s gets it back by etcdctl, and joins no second time",
  (peerUrls) => {
    const list = MEMBER_LIST.replace("https://10.240.0.12:2380", peerUrls);
    expect(withMembers(list)).toMatchObject([
      {
        check: "member list",
        fix: "npx --no etcd-on-gce etcdctl --stack prod member update 3a57933972cb5131 --peer-urls=https://10.240.0.12:2380",
      },
    ]);
  },
);

test("a member that has renamed itself is drift, whether before or after the last up", () => {
  const renamed = MEMBER_LIST.replace("controller-2", "not-plain");
  const state = JSON.stringify(stackExport()).replaceAll(
    JSON.stringify(MEMBER_LIST),
    JSON.stringify(renamed),
  );
  const reports = Array(3).fill(report({ members: renamed.split("\n") }));
  const { findings } = verified({ reports, state: JSON.parse(state) });
  expect(state).toContain("not-plain");
  expect(findings).toMatchObject([0, 1, 2].map((n) => ({ check: "member list", where: `controller-${n}` })));
});

test.each([
  ["cluster ID", { clusterId: "1" }],
  ["leader", { role: "leader" as const }],
])("members that report a different %s are not one cluster", (what, member) => {
  expect(verified({ members: [{ role: "leader" }, member, {}] }).findings).toMatchObject([
    { id: "cluster-split" },
    { where: "cluster", check: "one cluster", what, isConsequence: true },
  ]);
});

test("having no leader is drift, even though all members agree", () => {
  const members = Array(3).fill({ ...NO_QUORUM, state: "unhealthy", hasLeader: false });
  const { hasDrift, findings } = verified({ members });
  expect([hasDrift, findings[0]?.id]).toEqual([true, "no-quorum"]);
});

test.each([
  ["2036-06-01T12:00:00Z", 13, []],
  ["2036-06-01T12:00:00Z", 14, ["certificate kubernetes"]],
  ["2036-06-15T12:00:00Z", 0, ["certificate kubernetes"]],
  ["2046-01-01T00:00:00Z", 0, ["certificate ca-1", "certificate kubernetes"]],
])("at %s, certificates that expire within %i days: %j", (now, days, expected) => {
  const { findings } = verified({ now: new Date(now), expiryDays: days });
  const drift = findings.filter(({ check, isReminder }) => check === "expiry" && !isReminder);
  expect(drift.map(({ what }) => what).sort()).toEqual(expected);
});
