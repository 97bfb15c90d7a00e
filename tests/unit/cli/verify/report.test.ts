import { declaredCluster } from "../../../../cli/verify/declared";
import { compare, renderText } from "../../../../cli/verify/report";
import { readStackExport } from "../../../../core/stackExport";
import { CONTROLLERS, differing, report, stackExport } from "./cluster";

const cluster = declaredCluster(readStackExport(JSON.stringify(stackExport())));
const healthy = CONTROLLERS.map(() => ({ report: report() }));

test("a cluster without drift gets a table of ok cells and a clean verdict", () => {
  const verified = compare(cluster, healthy, new Date());
  expect(verified.hasDrift).toBe(false);
  expect(renderText(verified, cluster)).toBe(`                controller-0  controller-1  controller-2
reached by SSH  ok            ok            ok
VM              ok            ok            ok
files           ok            ok            ok
unit            ok            ok            ok
release         ok            ok            ok
process         ok            ok            ok
certificates    ok            ok            ok
data disk       ok            ok            ok
database        ok            ok            ok
version         ok            ok            ok
health          ok            ok            ok
reboot          ok            ok            ok
member list     ok            ok            ok
one cluster     ok            ok            ok
brought up      ok            ok            ok
expiry          ok            ok            ok

Everything is as declared.
`);
});

test("a difference is in its member's column, with both values and the fix", () => {
  const disabled = { report: differing("unit", "unit UnitFileState", "enabled", "disabled") };
  const text = renderText(
    compare(cluster, [healthy[0], disabled, healthy[2]] as typeof healthy, new Date()),
    cluster,
  );
  expect(text).toContain("\nunit            ok            DRIFT         ok\n");
  expect(text).toContain(`
controller-1: unit UnitFileState
  declared: enabled
  found:    disabled
  fix:      pulumi up --replace '**::member-1-install'

1 difference between the declared and the running cluster.
`);
});

test("a pending reboot is shown as due, with the command, and is not drift", () => {
  const due = { report: differing("reboot", "kernel", "6.1.0-32", "6.1.0-28") };
  const verified = compare(cluster, [healthy[0], due, healthy[2]] as typeof healthy, new Date());
  const text = renderText(verified, cluster);
  expect(verified.hasDrift).toBe(false);
  expect(text).toContain("\nreboot          ok            due           ok\n");
  expect(text).toContain(`
controller-1: kernel
  declared: 6.1.0-32
  found:    6.1.0-28
  fix:      \`npx --no etcd-on-gce reboot\`, see docs/operate/reboot.md

Everything is as declared.
`);
});

test("a defragmentation that is due is not drift, but a nearly full database is", () => {
  const verify = (what: string) => {
    const answer = { report: differing("database", what, "not due", "due: 60 % of 200 MiB is unused") };
    return compare(cluster, [healthy[0], answer, healthy[2]] as typeof healthy, new Date());
  };
  const due = verify("defragmentation");
  const text = renderText(due, cluster);
  expect([due.hasDrift, verify("quota in use").hasDrift]).toEqual([false, true]);
  expect(text).toContain("\ndatabase        ok            due           ok\n");
  expect(text).toContain("  fix:      `npx --no etcd-on-gce defrag`\n\nEverything is as declared.\n");
});

test("a cluster-wide difference marks every column and points to the docs", () => {
  const other = { report: report({ cluster: "1" }) };
  const text = renderText(
    compare(cluster, [healthy[0], healthy[1], other] as typeof healthy, new Date()),
    cluster,
  );
  expect(text).toContain("\none cluster     DRIFT         DRIFT         DRIFT\n");
  expect(text).toContain("fix:      see docs/operate/troubleshooting.md");
});

test("an unfinished member is reported, and the others are still compared", () => {
  const growing = { ...cluster, pendingPhases: ["member-3-bootstrap", "member-3-converge"] };
  const verified = compare(growing, healthy, new Date());
  const text = renderText(verified, growing);
  expect(text).toContain("\nmember list     ok            ok            ok\n");
  expect(text).toContain("\nbrought up      DRIFT         DRIFT         DRIFT\n");
  expect(text).toContain(`
cluster: the last \`pulumi up\`
  declared: succeeded
  found:    phases not run yet: member-3-bootstrap, member-3-converge
  fix:      run \`pulumi up\` until it succeeds
`);
});

test("an unreachable node is drift, and the rest of its column is unknown", () => {
  const answers = [healthy[0], { error: "10.240.0.11: connect ECONNREFUSED" }, healthy[2]] as typeof healthy;
  const verified = compare(cluster, answers, new Date());
  expect(verified.findings).toMatchObject([
    { where: "controller-1", check: "reached by SSH", found: "10.240.0.11: connect ECONNREFUSED" },
  ]);
  const text = renderText(verified, cluster);
  expect(text).toContain("\nreached by SSH  ok            DRIFT         ok\n");
  expect(text).toContain("\nhealth          ok            -             ok\n");
});

test("a truncated report counts as no answer", () => {
  const cut = { report: report().slice(0, -9) };
  const verified = compare(cluster, [healthy[0], cut, healthy[2]] as typeof healthy, new Date());
  expect(verified.findings).toMatchObject([
    { check: "reached by SSH", found: "the node's report was cut off" },
  ]);
});

test("text from a node is printed as one line of plain text", () => {
  const odd = { report: differing("version", "etcd server", "3.4.10", "3.4.10\u001b[2J") };
  const text = renderText(
    compare(cluster, [healthy[0], odd, healthy[2]] as typeof healthy, new Date()),
    cluster,
  );
  expect(text).toContain("  found:    3.4.10?[2J\n");
});

test("with a bucket there is a row for backups, and a stale backup comes with the command that shows the cause", () => {
  const backedUp = declaredCluster(readStackExport(JSON.stringify(stackExport(3, "my-backups"))));
  const enough = "at most 8 hours old";
  const old = { report: differing("backups", "newest good backup", enough, "none for 9 hours") };
  const answers = [healthy[0], old, healthy[2]] as typeof healthy;
  const text = renderText(compare(backedUp, answers, new Date()), backedUp);
  expect(text).toContain("\nbackups         ok            DRIFT         ok\n");
  expect(text).toContain(`
controller-1: newest good backup
  declared: at most 8 hours old
  found:    none for 9 hours
  fix:      \`sudo journalctl -u etcd-backup\` on that controller shows the cause: docs/operate/backup.md#when-a-backup-fails
`);
});

describe("a member that has made no backup yet", () => {
  const backedUp = declaredCluster(readStackExport(JSON.stringify(stackExport(3, "my-backups"))));
  const noneYet = { report: differing("backups", "first backup", "in gs://my-backups", "none yet") };
  const beside = (other: { report: string } | { error: string }) =>
    compare(backedUp, [noneYet, noneYet, other], new Date());

  test("is fine while another member has a recent one", () => {
    expect(beside({ report: differing("reboot", "kernel", "old", "new") }).hasDrift).toBe(false);
  });

  test.each([
    ["has none either", noneYet],
    ["has only an old one", { report: differing("backups", "newest good backup", "new", "too old") }],
    ["cannot tell", { report: differing("backups", "backups", "an answer", "none") }],
    ["is not reached", { error: "timed out" }],
  ])("is a difference if the other member %s", (_what, other) => {
    expect(beside(other).findings).toContainEqual(
      expect.objectContaining({
        where: "controller-0",
        found: "none yet",
        fix: "`npx --no etcd-on-gce ssh controller-0 sudo systemctl start etcd-backup`",
      }),
    );
  });
});
