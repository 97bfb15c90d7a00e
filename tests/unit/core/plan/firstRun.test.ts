import { planOf } from "../../../../core/plan/plan.ts";
import { NOT_KNOWN } from "../../../../core/settings/outputRules.ts";
import { NOTHING, type Raw, runningCluster, settingsOf } from "./cases.ts";

const firstRunWarnings = (raw: Raw) => planOf(NOTHING, settingsOf(raw)).warnings;

test("a first run into a new network warns that only machines inside it can connect, and names the setting", () => {
  expect(firstRunWarnings({ sshReach: "internal" })).toEqual([
    expect.stringMatching(/^sshReach is "internal".*sshReach: "iap"/),
  ]);
});

test.each<Raw>([
  {},
  { sshReach: "external", sshSourceRanges: "203.0.113.7" },
  { sshReach: "internal", subnetwork: "projects/p/regions/us-west1/subnetworks/s" },
])("a first run with %j does not warn", (raw) => {
  expect(firstRunWarnings(raw)).toEqual([]);
});

test("once a run has reached the controllers, there is no warning", () => {
  const raw = { sshReach: "internal" };
  expect(planOf(runningCluster(raw), settingsOf(raw)).warnings).toEqual([]);
});

describe("a protected cluster", () => {
  const PROTECTED = { deletionProtection: "true", serviceAccountEmail: "vms@p.iam.gserviceaccount.com" };
  const BACKUPS = { backupBucket: "my-backups" };
  const ALERTS = { alerts: "true" };

  test.each<[Raw, RegExp]>([
    [{}, /has no backups and no alerts\. .*`init` .*backup\.md.*monitoring\.md/],
    [BACKUPS, /has no alerts\. .*`init` as described in \S+monitoring\.md\S+$/],
    [ALERTS, /has no backups\. .*`init` as described in \S+backup\.md\S+$/],
  ])("with %j is told what it lacks, by its first run only", (safeguards, warning) => {
    const raw = { ...PROTECTED, ...safeguards };
    expect(firstRunWarnings(raw)).toEqual([expect.stringMatching(warning)]);
    expect(planOf(runningCluster(raw), settingsOf(raw)).warnings).toEqual([]);
  });

  test("gets no warning if it has both, even if a preview does not know the bucket yet", () => {
    expect(firstRunWarnings({ ...PROTECTED, ...BACKUPS, ...ALERTS })).toEqual([]);
    const settings = { ...settingsOf({ ...PROTECTED, ...ALERTS }), backupBucket: NOT_KNOWN };
    expect(planOf({ ...NOTHING, unknown: ["backupBucket"] }, settings).warnings).toEqual([]);
  });
});
