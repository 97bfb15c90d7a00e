import { IAP_SOURCE_RANGE } from "../../../../core/etcd/topology.ts";
import { lastRunOf } from "../../../../core/plan/lastRun.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import type { Settings } from "../../../../core/settings/index.ts";
import { flag } from "../../../../core/settings/kinds.ts";
import { NOT_KNOWN, placeholderLike } from "../../../../core/settings/outputRules.ts";
import { issue, makeRoot, ownCaSettings } from "../../../companyPki.ts";
import { type Raw, runningCluster, settingsOf } from "./cases.ts";
import { CURRENT, review, SAFE, secondLook } from "./review.ts";
import { CHANGES } from "./settingChanges.ts";

const ACCOUNT = "ssh@p.iam.gserviceaccount.com";

function reviewChange(from: Raw, to: Raw) {
  const [running, settings] = [runningCluster(from), settingsOf({ ...from, ...to })];
  const all = Object.entries(running.controllers);
  const controllers = Object.fromEntries(all.slice(0, settings.controllerCount));
  const leaving = Object.fromEntries(all.slice(settings.controllerCount));
  return review({ ...running, controllers, leaving }, settings);
}

const API_RANGES = "apiServerSourceRanges";
const API_LOSS = "takes away API servers' access";
const SAN_LOSS = "removes a name from the API servers' certificate";
const METADATA_LOSS = "removes or turns off VM metadata";
const FLAG_LOSS = "lowers a limit on requests";
const TLS_LOSS = "changes the minimum TLS version";

test.each([
  ["controllerCount", "3", "1", "removes members", "controller-1, controller-2"],
  ["dataDiskSizeGb", "50", "20", "replaces data disks", "controller-0, controller-1, controller-2"],
  ["zones", "us-west1-a", "us-west1-a,us-west1-b", "replaces data disks", "of controller-1 is"],
  ["etcdVersion", "3.6.17", "3.5.33", "downgrades etcd", "from 3.6.17 to 3.5.33"],
  ["etcdVersion", "3.4.10", "3.5.33", "upgrades etcd irreversibly", "downgraded to 3.4"],
  ["backupBucket", "my-backups", "", "stops the backups", "was my-backups"],
  ["backupBucket", "my-backups", "my-backup", "stops the backups to their current bucket", "my-backups"],
  ["deletionProtection", "true", "false", "turns off deletion protection", "deleted"],
  ["alerts", "true", "false", "turns off the alerts", "nobody is told"],
  ["peerMembersOnly", "true", "false", "turns off peerMembersOnly", "peer port"],
  ["osLoginServiceAccount", ACCOUNT, "", "turns off OS Login", "metadata"],
  ["exportCaKey", "true", "false", "removes the output caKeyPem", "stack"],
  ["exportSshAccess", "true", "false", "removes the output sshAccess", "stack"],
  [API_RANGES, "10.1.0.0/24,10.2.0.0/24", "[]", "locks out the API servers", "10.1.0.0/24, 10.2.0.0/24"],
  [API_RANGES, "10.240.0.1/32", "10.24.0.1/32", API_LOSS, "10.240.0.1/32"],
  [API_RANGES, "10.1.0.0/24,10.2.0.0/24", "10.1.0.0/24", API_LOSS, "in 10.2.0.0/24"],
  [API_RANGES, "10.1.0.0/24", "10.1.0.0/25,10.1.0.0/26,10.1.0.192/26", API_LOSS, "10.1.0.0/24"],
  ["metricsSourceRanges", "10.1.0.0/24", "[]", "takes away access to the metrics", "10.1.0.0/24"],
  [
    "sshSourceRanges",
    `${IAP_SOURCE_RANGE},10.1.0.0/24`,
    `${IAP_SOURCE_RANGE},10.1.0.0/25`,
    "takes away SSH access",
    "10.1.0.0/24",
  ],
  ["podCidr", "10.200.0.0/16", "10.200.0.0/17", "takes away pods' access", "10.200.0.0/16"],
  ["sshReach", "iap", "internal", "changes how SSH reaches the controllers", "iap"],
  ["networkTags", "egress,nat", "nat,proxy", "removes a network tag", "select egress"],
  ["networkTags", "egress", "[]", "removes a network tag", "select egress"],
  ["canIpForward", "true", "false", "turns off IP forwarding", "route"],
  ["subnetFlowLogs", "light", "none", "turns off VPC Flow Logs", "subnet"],
  ["vmMetadata", "enable-osconfig=TRUE,note=a", "note=a", METADATA_LOSS, "enable-osconfig"],
  ["vmMetadata", "enable-oslogin-2fa=true", "enable-oslogin-2fa=FALSE", METADATA_LOSS, "enable-oslogin-2fa"],
  ["vmMetadata", "enable-osconfig=1", "enable-osconfig=0", METADATA_LOSS, "enable-osconfig"],
  ["vmMetadata", "enable-osconfig=Y", "enable-osconfig=N", METADATA_LOSS, "enable-osconfig"],
  ["vmMetadata", "enable-osconfig=Yes", "enable-osconfig=FALSE", METADATA_LOSS, "enable-osconfig"],
  ["quotaBackendBytes", "8GiB", "2GiB", "lowers the database's quota", "rejects writes"],
  ["etcdFlags", "max-request-bytes=4MiB", "{}", FLAG_LOSS, "max-request-bytes goes from 4194304 to 1572864"],
  ["etcdFlags", "{}", "max-txn-ops=64", FLAG_LOSS, "max-txn-ops goes from 128 to 64"],
  ["etcdFlags", "{}", "tls-min-version=TLS1.3", TLS_LOSS, "can no longer connect"],
  ["etcdFlags", "tls-min-version=TLS1.3", "{}", TLS_LOSS, "accept TLS 1.2 again"],
  [
    "etcdFlags",
    "tls-min-version=TLS1.3,max-txn-ops=1000",
    "max-txn-ops=200",
    `${FLAG_LOSS} and ${TLS_LOSS}`,
    "from 1000 to 200; the members accept",
  ],
  ["caTrusted", "1,2", "1", "stops trusting a CA", "CA 2"],
  ["serviceCidr", "10.32.0.0/24", "10.33.0.0/24", SAN_LOSS, "10.32.0.1"],
  ["extraSans", "a.example,192.0.2.1", "a.example", SAN_LOSS, "for 192.0.2.1"],
  ["extraSans", "a.b.example", "*.example", SAN_LOSS, "a.b.example"],
  ["extraSans", "*.example", "a.example", SAN_LOSS, "*.example"],
  [
    "memberDnsNames",
    "e%d.example",
    "e0.example",
    "removes a name from the members' certificates",
    "for e1.example, e2.example",
  ],
])("%s from %j to %j is not called safe, because it %s", (name, was, now, loss, detail) => {
  const { firstLine, text, comment } = reviewChange({ ...CURRENT, [name]: was }, { [name]: now });
  expect(firstLine).toBe(secondLook(loss));
  expect(text.split("\n").find((line) => line.includes(`${loss}: `))).toContain(detail);
  expect(comment).toContain(`⚠️ **Take a second look: this run ${loss}.**`);
  expect(comment).not.toMatch(/Safe|✅/);
});

test.each([
  ["etcdVersion", "3.6.17", "3.6.14"],
  ["etcdVersion", "3.4.10", "3.4.23"],
  ["etcdVersion", "3.5.33", "3.6.17"],
  ["etcdVersion", "3.6.17", "3.7.1"],
  [API_RANGES, "10.1.0.0/24,10.2.0.0/24", "10.0.0.0/14"],
  [API_RANGES, "10.1.0.0/24", "10.1.0.128/25,10.1.0.0/25"],
  [API_RANGES, "10.1.0.0/24,10.1.0.7", "10.1.0.0/24"],
  [API_RANGES, "10.1.0.0/24", "10.1.0.0/24,10.1.0.7"],
  ["sshSourceRanges", `${IAP_SOURCE_RANGE},10.240.0.7`, IAP_SOURCE_RANGE],
  ["podCidr", "10.200.0.0/16", "10.200.0.0/15"],
  ["podCidr", "10.240.0.128/25", "10.200.0.0/16"],
  ["subnetCidr", "10.240.0.0/24", "10.240.0.0/23"],
  ["serviceCidr", "10.32.0.0/24", "10.32.0.0/25"],
  ["extraSans", "API.example", "api.example"],
  ["extraSans", "api.example", "API.example"],
  ["extraSans", "api.example", "*.example"],
  ["extraSans", "kubernetes.default,10.32.0.1", "[]"],
  ["memberDnsNames", "e%d.example", "*.example"],
  ["memberDnsNames", "controller-%d", "[]"],
  ["caTrusted", "1,2", "2,1"],
  ["osLoginServiceAccount", ACCOUNT, `other-${ACCOUNT}`],
  ["backupIntervalMinutes", "15", "60"],
  ["alerts", "false", "true"],
  ["networkTags", "egress,nat", "proxy,nat,egress"],
  ["canIpForward", "false", "true"],
  ["subnetFlowLogs", "comprehensive", "essential"],
  ["labels", "team=a", "{}"],
  ["vmMetadata", "note=a", "note=b"],
  ["vmMetadata", "enable-osconfig=TRUE", "enable-osconfig=true"],
  ["vmMetadata", "enable-osconfig=TRUE", "enable-osconfig=1"],
  ["vmMetadata", "enable-osconfig=FALSE", "enable-osconfig=TRUE"],
  ["etcdFlags", "{}", "max-request-bytes=10MiB,max-txn-ops=1000"],
  ["etcdFlags", "max-request-bytes=1MiB,max-txn-ops=128", "{}"],
  ["etcdFlags", "election-timeout=2500,log-level=warn", "snapshot-count=1000"],
  ["vmMetadata", "{}", '{"note": "\\n  - this run stops the backups: now"}'],
  ["vmMetadata", "{}", '{"note": "a - this run stops the backups: now"}'],
])("%s from %j to %j is an ordinary change", (name, was, now) => {
  expect(reviewChange({ [name]: was }, { [name]: now }).firstLine).toBe(SAFE);
});

test.each(Object.entries(CHANGES).filter(([, { refuses, loses }]) => loses || !refuses))(
  "the first line for the sample change to %s names its loss, if it has one",
  (_, { from = {}, to, loses }) => {
    expect(reviewChange(from, to).firstLine).toBe(loses ? secondLook(loses) : SAFE);
  },
);

test("the first line names every loss of a stale stack file, and each kind once", () => {
  const deployed = { ...CURRENT, backupBucket: "my-backups", [API_RANGES]: "10.1.0.0/24" };
  expect(review(runningCluster(deployed), settingsOf({ etcdVersion: "3.5.33" })).firstLine).toBe(
    secondLook("downgrades etcd, stops the backups, and locks out the API servers"),
  );
  const names = { serviceCidr: "10.33.0.0/24", extraSans: "a.example" };
  expect(review(runningCluster(names), settingsOf()).firstLine).toBe(secondLook(SAN_LOSS));
});

test("spelling out etcd's default TLS version is an ordinary change", () => {
  expect(reviewChange(CURRENT, { etcdFlags: "tls-min-version=TLS1.2" }).firstLine).toBe(SAFE);
});

test("a service address that moves to extraSans is not lost", () => {
  expect(reviewChange({}, { serviceCidr: "10.33.0.0/24", extraSans: "10.32.0.1" }).firstLine).toBe(SAFE);
});

describe("a change of the VMs' service account", () => {
  const [first, second] = ["a@p.iam.gserviceaccount.com", "b@p.iam.gserviceaccount.com"];
  const ACCOUNT_LOSS = secondLook("changes the VMs' service account");
  const backups = { backupBucket: "my-backups" };
  const mirror = { etcdDownloadBaseUrl: "gs://my-mirror/etcd" };
  const osLogin = { osLoginServiceAccount: ACCOUNT };
  const reviewAccount = (others: Raw, was: string, now: string) =>
    reviewChange({ ...others, serviceAccountEmail: was }, { serviceAccountEmail: now });

  test.each([
    ["set", "", first, first],
    ["changed", first, second, second],
    ["removed", first, "", "the account etcd-controller, which this run creates,"],
  ])("names the grant for the backups if the setting is %s", (_, was, now, account) => {
    const { firstLine, text } = reviewAccount(backups, was, now);
    expect(firstLine).toBe(ACCOUNT_LOSS);
    expect(text).toContain(`${account} needs roles/storage.objectCreator on gs://my-backups`);
  });

  test("names the grant on the bucket that the run switches to", () => {
    const { text } = reviewChange(backups, { backupBucket: "other", serviceAccountEmail: first });
    expect(text).toContain(`${first} needs roles/storage.objectCreator on gs://other`);
  });

  test("names the grants for a mirror in a bucket and for OS Login", () => {
    const [download, login] = [mirror, osLogin].map((others) => reviewAccount(others, "", first));
    expect([download?.firstLine, login?.firstLine]).toEqual([ACCOUNT_LOSS, ACCOUNT_LOSS]);
    expect(download?.text).toContain(`${first} needs roles/storage.objectViewer on gs://my-mirror,`);
    expect(login?.text).toContain(`${ACCOUNT} needs roles/iam.serviceAccountUser on ${first}`);
  });

  test.each([
    ["no setting relies on its grants", {}, first, second],
    ["the program grants OS Login's role on its own account", osLogin, first, ""],
    ["only the spelling changes", backups, first, `serviceAccount:${first}`],
  ])("is safe if %s", (_, others, was, now) => {
    expect(reviewAccount(others, was, now).firstLine).toBe(SAFE);
  });
});

test("dropping your own CA is one loss, and shows no key", () => {
  const deployed = { caTrusted: "1,2", ...ownCaSettings({ "ca-2": issue(makeRoot()) }) };
  const { firstLine, text } = review(runningCluster(deployed), settingsOf());
  expect(firstLine).toBe(secondLook("stops trusting a CA"));
  expect(text).not.toMatch(/PRIVATE|caPrivateKeys/);
});

test("keeping your own CA is no loss", () => {
  expect(reviewChange(ownCaSettings({ "ca-1": issue(makeRoot()) }), {}).firstLine).toBe(SAFE);
});

test("a name that every member loses is listed once", () => {
  const { text } = reviewChange({ memberDnsNames: "etcd.example" }, { memberDnsNames: "[]" });
  expect(text).toMatch(/no longer valid for etcd\.example$/m);
});

test("replacing your own CA within its generation, as after its expiry, is a loss", () => {
  const withNewCa = () => ownCaSettings({ "ca-1": issue(makeRoot()) });
  expect(planOf(runningCluster(withNewCa()), settingsOf(withNewCa())).changes).toContainEqual(
    expect.stringMatching(/^this run replaces a CA: .*ca-1/),
  );
});

describe("no loss is shown for", () => {
  test.each(["networkTags", "vmMetadata"])("%s that a preview does not know yet", (name) => {
    const deployed = { networkTags: "egress", vmMetadata: "note=a" };
    const now = settingsOf(deployed);
    const settings = { ...now, [name]: placeholderLike(now[name as keyof Settings]) };
    expect(review({ ...runningCluster(deployed), unknown: [name] }, settings).firstLine).toBe(SAFE);
  });

  test("ranges that a preview does not know yet", () => {
    const observed = { ...runningCluster({ [API_RANGES]: "10.1.0.0/24" }), unknown: [API_RANGES] };
    const settings = { ...settingsOf(), [API_RANGES]: ["10.2.0.0/24", NOT_KNOWN] };
    expect(review(observed, settings).firstLine).toBe(SAFE);
  });

  test("entries that may be in an output that the plan does not wait for, nor is a change listed", () => {
    const observed = { ...runningCluster({ networkTags: "egress" }), late: ["networkTags"] };
    expect(planOf(observed, settingsOf()).changes).toEqual([]);
  });

  test("names that may be in an output that the plan does not wait for", () => {
    const observed = { ...runningCluster({ extraSans: "a.example" }), late: ["extraSans"] };
    const { firstLine, text } = review(observed, settingsOf({ serviceCidr: "10.33.0.0/24" }));
    expect(firstLine).toBe(SAFE);
    expect(text).not.toContain("removes");
  });

  test.each([undefined, { controllerCount: 3 }])(
    "a value that is not among the recorded settings %j",
    (settings) => {
      const last = lastRunOf({ vmFingerprints: { "controller-0": "0" }, settings });
      const now = settingsOf({ sshReach: "iap", podCidr: "10.201.0.0/16" });
      expect(review({ ...runningCluster(), last }, now).firstLine).toBe(SAFE);
    },
  );

  test("a run without changes", () => {
    expect(planOf(runningCluster(), settingsOf()).changes).toEqual([]);
  });
});

// @ts-expect-error The type check fails here if a setting no longer has to declare what it takes away.
flag({ default: true, description: "", effect: "vms" });
