import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { resolveSettings, SETTINGS } from "../../../../core/settings/index.ts";
import { parseSettings } from "./parsed.ts";
import { problemsOf } from "./problemsOf.ts";

const SHA = "a".repeat(64);
const KNOWN = "3.4.10, 3.4.13, 3.4.24, 3.4.27, 3.5.26, 3.5.32, 3.5.33, 3.6.14, 3.6.17";
const FORM = `write MAJOR.MINOR.PATCH, such as ${recommendedRelease()}`;
const FORM_OF_35 = `write MAJOR.MINOR.PATCH, such as ${recommendedRelease(5)}`;
const MINOR = "use a release of 3.4, 3.5, 3.6 or 3.7";
const URL = "write an http, https or gs URL without a query";
const HEX = "write the tarball's sha256 as 64 lower-case hex digits";
const CORRUPT = `3.5.0 to 3.5.2 corrupt data; use ${recommendedRelease(5)}`;

test.each([
  ["3.4", FORM_OF_35],
  ["3.5", FORM_OF_35],
  ["3.6", `write MAJOR.MINOR.PATCH, such as ${recommendedRelease(6)}`],
  ["3.6.x", `write MAJOR.MINOR.PATCH, such as ${recommendedRelease(6)}`],
  ["3.7", `write MAJOR.MINOR.PATCH, such as ${recommendedRelease(7)}`],
  ["3.4.10-rc.1", FORM_OF_35],
  ["latest", FORM],
  ["2.3.8", MINOR],
  ["3.3.27", MINOR],
  ["3.8.0", MINOR],
  ["4.4.10", MINOR],
  ["3.4.9", "use 3.4.10 or later"],
  ["3.5.0", CORRUPT],
  ["3.5.1", CORRUPT],
  ["3.5.2", CORRUPT],
])("etcdVersion %j is refused for one reason, with and without a checksum", (etcdVersion, fix) => {
  const line = `etcdVersion: got "${etcdVersion}"; ${fix}`;
  expect(problemsOf({ etcdVersion })).toEqual([line]);
  expect(problemsOf({ etcdVersion, etcdSha256: SHA })).toEqual([line]);
});

test("a missing etcdVersion is refused, with the way out for a new cluster and for a running one", () => {
  const problem =
    `etcdVersion: got nothing; this setting is required. For a new cluster, set it to ${recommendedRelease()}. ` +
    "A running cluster that has never had this setting runs 3.4.10, so set it to that.";
  expect(() => resolveSettings({})).toThrow(
    `1 problem in the settings; nothing was changed:\n  - ${problem}`,
  );
  // Pulumi passes the default from Pulumi.yaml, an empty string.
  expect(problemsOf({ etcdVersion: "", controllerCount: "1", etcdFlags: "tls-min-version=TLS1.3" })).toEqual([
    problem,
  ]);
});

test("the description of etcdVersion does not send an existing cluster straight to 3.6", () => {
  expect(SETTINGS.etcdVersion.description).toContain(`from 3.4 to ${recommendedRelease(5)} first`);
});

// These releases will never exist. A real one could be added to the table at any time.
test.each(["3.4.9999", "3.5.9999", "3.6.9999", "3.7.9999"])("%s needs a checksum", (etcdVersion) => {
  expect(problemsOf({ etcdVersion })).toEqual([
    `etcdVersion: got "${etcdVersion}"; its checksum is not known; set etcdSha256 to the checksum of etcd-v${etcdVersion}-linux-amd64.tar.gz: docs/operate/upgrade.md#take-a-new-patch-release`,
  ]);
  expect(problemsOf({ etcdVersion, etcdSha256: SHA })).toEqual([]);
});

test.each(KNOWN.split(", "))("%s needs no checksum", (etcdVersion) => {
  expect(problemsOf({ etcdVersion })).toEqual([]);
});

test.each([
  "",
  "github.com",
  "ftp://x",
  "https://",
  "https:///x",
  "https://x?y",
  "https://x/#y",
  "https://a b",
  "file:///x",
])("etcdDownloadBaseUrl %j is refused", (etcdDownloadBaseUrl) => {
  expect(problemsOf({ etcdDownloadBaseUrl })).toEqual([
    `etcdDownloadBaseUrl: got "${etcdDownloadBaseUrl}"; ${URL}`,
  ]);
});

test.each(["http://10.240.0.1:8701/etcd", "https://mirror.example", "https://mirror.example/a/b/"])(
  "etcdDownloadBaseUrl %s is accepted",
  (etcdDownloadBaseUrl) => {
    expect(problemsOf({ etcdDownloadBaseUrl })).toEqual([]);
  },
);

test.each(["not-a-checksum", "a".repeat(63), "a".repeat(65), "g".repeat(64), `${SHA}\n${SHA}`])(
  "etcdSha256 %j is refused",
  (etcdSha256) => {
    expect(problemsOf({ etcdSha256 })).toEqual([`etcdSha256: got ${JSON.stringify(etcdSha256)}; ${HEX}`]);
  },
);

test.each(["67108863", "8589934593", "0", "-1"])("quotaBackendBytes %s is refused", (quotaBackendBytes) => {
  expect(problemsOf({ quotaBackendBytes })).toEqual([
    `quotaBackendBytes: got ${quotaBackendBytes}; use 67108864 to 8589934592`,
  ]);
});

test.each(["67108864", "8589934592"])("quotaBackendBytes %s is accepted", (quotaBackendBytes) => {
  expect(problemsOf({ quotaBackendBytes })).toEqual([]);
});

test.each([
  ["8589934592", "10", 17],
  ["8589934592", "16", 17],
  ["4294967296", "8", 9],
])(
  "a quota of %s on a disk of %s GB, which needs %i, is refused",
  (quotaBackendBytes, dataDiskSizeGb, needed) => {
    const lines = problemsOf({ quotaBackendBytes, dataDiskSizeGb }).filter((line) =>
      line.startsWith("quota"),
    );
    expect(lines).toEqual([
      `quotaBackendBytes: got ${quotaBackendBytes}; a database of that size, one snapshot and the log need ${needed} GB; raise dataDiskSizeGb, which is ${dataDiskSizeGb}`,
    ]);
  },
);

test("a quota is accepted if its copies fit on the data disk", () => {
  expect(problemsOf({ quotaBackendBytes: "8589934592", dataDiskSizeGb: "17" })).toEqual([]);
});

test.each([
  ["https://u:geheim42@mirror/a b", URL],
  ["https://u:geheim42@mirror/?q", URL],
  [
    "https://u:geheim42@@mirror",
    "write credentials as USER:PASSWORD in printable ASCII, with special characters as %XX, such as %40 for @",
  ],
  ["https://u:x@geheim42@mirror.example/a b", URL],
  [
    "https://u:x@geheim42@mirror",
    "write credentials as USER:PASSWORD in printable ASCII, with special characters as %XX, such as %40 for @",
  ],
  [
    "https://u:geheim42%0a@mirror",
    "write credentials as USER:PASSWORD in printable ASCII, with special characters as %XX, such as %40 for @",
  ],
  [
    "https://u:geheim42%@mirror",
    "write credentials as USER:PASSWORD in printable ASCII, with special characters as %XX, such as %40 for @",
  ],
])("the error for %s does not show the password", (etcdDownloadBaseUrl, fix) => {
  const lines = problemsOf({ etcdDownloadBaseUrl });
  expect(lines).toEqual([expect.stringContaining(fix)]);
  expect(lines.join()).not.toContain("geheim42");
});

test("credentials in the mirror's URL are accepted", () => {
  expect(problemsOf({ etcdDownloadBaseUrl: "https://u:p%40ss@mirror/etcd" })).toEqual([]);
});

describe("a line of SHA256SUMS as etcdSha256", () => {
  const ARM = {
    machineType: "t2a-standard-2",
    image: "projects/debian-cloud/global/images/family/debian-12-arm64",
  };

  test.each([
    ["  etcd-v3.5.33-linux-amd64.tar.gz", {}, SHA],
    ["  etcd-v3.5.33-linux-amd64.tar.gz", { etcdVersion: "v3.5.33" }, SHA],
    ["  etcd-v3.5.33-linux-arm64.tar.gz", ARM, SHA],
    ["  etcd-v3.5.32-linux-amd64.tar.gz", {}, ""],
    [" *etcd-v3.5.32-linux-amd64.tar.gz", {}, ""],
    ["  etcd-v3.5.33-linux-amd64.tar.gz", ARM, ""],
    ["  etcd-v3.5.33-linux-s390x.tar.gz", {}, ""],
    ["  etcd-v3.5.32-linux-amd64-fips.tar.gz", {}, SHA],
    ["  dist/etcd-v3.5.32-linux-amd64.tar.gz", {}, SHA],
    ["", {}, SHA],
  ])("that ends in %j, for 3.5.33 with %j, gives %j", (name, others, expected) => {
    const { settings } = parseSettings({ etcdVersion: "3.5.33", etcdSha256: SHA + name, ...others });
    expect(settings.etcdSha256).toBe(expected);
  });

  test("is not taken for the checksum of another release that needs one", () => {
    const etcdSha256 = `${SHA}  etcd-v3.6.9998-linux-amd64.tar.gz`;
    expect(problemsOf({ etcdVersion: "3.6.9999", etcdSha256 })).toEqual([
      expect.stringContaining("set etcdSha256 to the checksum of etcd-v3.6.9999-linux-amd64.tar.gz"),
    ]);
  });
});
