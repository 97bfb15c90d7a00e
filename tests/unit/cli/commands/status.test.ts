import { execFileSync } from "node:child_process";
import { renderStatus } from "../../../../cli/status/render.ts";
import { statusReport } from "../../../../cli/status/report.ts";
import {
  ALL_GONE,
  backupAt,
  evidenceOf,
  HOUR_MS,
  NO_QUORUM,
  NOW,
  OWN_BACKUPS,
  type Situation,
  STOPPED,
} from "../health/evidence.ts";

const screen = (situation: Situation, wide = false) =>
  renderStatus(statusReport(evidenceOf(situation)), NOW, { stack: "prod", wide });

const MAJORITY_LOST: Situation = {
  members: ["lost", "lost", { ...NO_QUORUM, revision: 42 }],
  machines: { 0: ALL_GONE, 1: ALL_GONE },
  bucket: [backupAt(0.5)],
};

test.each<[string, Situation]>([
  [
    "The cluster accepts writes. 2 of 3 members are healthy.",
    { members: [{}, "lost", {}], machines: { 1: ALL_GONE } },
  ],
  [
    "The cluster accepts writes. 2 of 3 members are healthy, and 1 could not be reached.",
    { members: [{}, "lost", {}] },
  ],
  [
    "The cluster accepts writes. 3 of 3 members are healthy. controller-3 is not a member.",
    { members: [{}, {}, {}, { state: "stopped", data: "absent", memberIds: null }] },
  ],
  ["The cluster does NOT accept writes: its database is full.", { members: [{ alarms: ["NOSPACE"] }] }],
  ["The cluster does NOT accept writes: its database is full.", { members: [{ sizeBytes: 1.16 * 2 ** 31 }] }],
  [
    "The cluster does NOT accept writes: the CORRUPT alarm is raised.",
    { members: [{ alarms: ["CORRUPT"] }] },
  ],
  ["The cluster does NOT accept writes: it has no quorum.", MAJORITY_LOST],
])("the first line is %j", (line, situation) => {
  expect(screen(situation).split("\n")[0]).toBe(line);
});

test("after the loss of a majority, it shows what exists, the lost members' IDs, and the next command", () => {
  const text = screen(MAJORITY_LOST);
  expect(text).toMatch(/^controller-0 +f98dc20bce6225a0 +disk gone +\? +\? /m);
  expect(text).toMatch(/^controller-2 +3a57933972cb5131 +no quorum +follower +42 /m);
  expect(text).toMatch(/\n\nNext: npx --no etcd-on-gce restore --stack prod controller-2\n$/);
});

test("an fsync time from too few writes is marked, to explain why it has no notice", () => {
  const text = screen({ members: [{ walFsync: { p99Ms: 103, samples: 20 } }] });
  expect(text).toMatch(/ ~103 ms\n~ Fewer than 1000 writes .*needs attention/s);
});

test.each<[string, Situation, string | undefined]>([
  ["all is well", {}, "Nothing that was checked needs attention"],
  ["a reboot is due", { members: [{ rebootReasons: ["a new kernel"] }, {}, {}] }, undefined],
  ["a member is stopped", { members: [{}, {}, STOPPED] }, undefined],
])("when %s, it does not claim that the clients can reach the cluster", (_, situation, allClear) => {
  const text = screen(situation).replace(/\s+/g, " ");
  expect(text).toMatch(/^The cluster accepts writes\./);
  expect(text).toContain(
    "Not checked: the clients' access, so if the API servers fail, run `npx --no etcd-on-gce verify --stack prod` and see docs/operate/control-plane.md#let-the-api-servers-connect",
  );
  expect(/Nothing[\w ]* needs attention/.exec(text)?.[0]).toBe(allClear);
});

test("in an outage of etcd itself, it does not point to the clients' access", () => {
  expect(screen(MAJORITY_LOST)).not.toContain("the clients' access");
});

test("it shows who holds the stop lock", () => {
  const members = [{}, STOPPED, { lockHolder: "defrag-1/controller-1" }];
  expect(screen({ members })).toMatch(/^Stop lock: +held by defrag-1\/controller-1$/m);
});

test("a command within a sentence stays on one line, so that it can be copied", () => {
  const reason = `${"no access, ".repeat(5)}so run \`gcloud auth login --update-adc\`.`;
  expect(screen({ unchecked: { "backup bucket": reason } })).toMatch(
    /^ *`gcloud auth login --update-adc`\.$/m,
  );
});

test("so does one that is longer than a line", () => {
  const command = `\`npx --no etcd-on-gce restore --cwd ${"folder/".repeat(12)} --abort\``;
  expect(screen({ unchecked: { "backup bucket": `run ${command} first` } })).toContain(command);
});

test("a certificate that has expired is not called valid", () => {
  const members = [{ certificateExpiry: (NOW.getTime() - 24 * HOUR_MS) / 1000 }];
  expect(screen({ members })).toMatch(/^Certificates: +expired on 2029-12-31 /m);
});

test("while a pulumi up holds the stop lock, it says to wait, and does not offer another run", () => {
  const members = [{ lockHolder: "pulumi-up/controller-1" }, {}, {}];
  const text = screen({ members, pendingPhases: ["membership"] });
  expect(text).toMatch(
    /Wait for that run.*\n.*#recover-from-a-killed-run\n\nNext: npx --no etcd-on-gce status --stack prod\n$/,
  );
});

test("it shows the earliest expiry in the chain", () => {
  const members = [{ caExpiry: (NOW.getTime() + 240 * HOUR_MS) / 1000 }];
  expect(screen({ members })).toMatch(/^Certificates: +valid until 2030-01-11 \(CA /m);
  expect(screen({ members }, true)).toMatch(/^controller-0 .* us-west1-a +3\.5\.33 .* 2030-01-11$/m);
});

test("it says when the newest backup is only what the members remember", () => {
  const members = [{ backups: { ...OWN_BACKUPS, last: backupAt(0.5) } }];
  const text = screen({ members, bucket: "not checked", unchecked: { "backup bucket": "403" } });
  expect(text).toMatch(/^Newest backup: +30 minutes ago, according to the members that answered$/m);
  expect(text).toContain("\nNot checked: backup bucket: 403\n");
});

describe("with a long namePrefix and many problems", () => {
  const member = {
    memberIds: {
      "payments-europe-controller-0": "f98dc20bce6225a0",
      "payments-europe-controller-1": "ffed16798470cab5",
    },
    revision: 1_893_499_200_000_000,
    sizeBytes: 0.9 * 2 ** 31,
    walFsync: { p99Ms: 1024.5, samples: 9000 },
    backups: { ...OWN_BACKUPS, failure: "STORAGE_REFUSED: no access. ".repeat(9) },
  };
  const text = screen({ members: [member, STOPPED, member], namePrefix: "payments-europe-", bucket: [] });

  test("it fits 100 columns, and leaves nothing out", () => {
    expect(text.split("\n").filter((line) => line.length > 100)).toEqual([]);
    expect(text).toMatch(/^payments-europe-controller-0 +1893499200000000 +1\.8 GiB \(90%\) +1024\.5 ms$/m);
  });

  test("a command that was wrapped can still be pasted into a shell", () => {
    const command = text.slice(text.indexOf("\nNext: ") + "\nNext: ".length);
    expect(command).toContain("\\\n");
    expect(execFileSync("sh", ["-c", `echo ${command}`], { encoding: "utf8" })).toBe(
      "npx --no etcd-on-gce ssh --stack prod payments-europe-controller-1 sudo journalctl -u etcd -n 100 --no-pager\n",
    );
  });

  test("a fix that several members share is shown once", () => {
    expect(text.match(/^\* The disk of .* is slow/gm)).toHaveLength(2);
    expect(text.match(/A larger data disk/g)).toHaveLength(1);
  });
});
