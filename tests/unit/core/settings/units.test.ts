import type { SettingValues } from "../../../../core/settings/index.ts";
import { parseSettings } from "./parsed.ts";
import { problemsOf } from "./problemsOf.ts";

test.each<[keyof SettingValues, string, number]>([
  ["quotaBackendBytes", "4GiB", 4 * 2 ** 30],
  ["quotaBackendBytes", "4 GiB", 4 * 2 ** 30],
  ["quotaBackendBytes", "4Gi", 4 * 2 ** 30],
  ["quotaBackendBytes", "1.5gib", 1.5 * 2 ** 30],
  ["quotaBackendBytes", "512MiB", 512 * 2 ** 20],
  ["quotaBackendBytes", "4.1GB", 4_100_000_000],
  ["dataDiskSizeGb", "100GB", 100],
  ["dataDiskSizeGb", "100 GiB", 100],
  ["bootDiskSizeGb", "1TB", 1024],
  ["certEarlyRenewalHours", "48h", 48],
  ["certEarlyRenewalHours", "2 weeks", 336],
  ["certValidityHours", "90d", 2160],
  ["caValidityHours", "20y", 175_200],
  ["backupIntervalMinutes", "15m", 15],
  ["backupIntervalMinutes", "30 minutes", 30],
  ["backupIntervalMinutes", "1h", 60],
])("%s accepts %j as %d", (name, typed, expected) => {
  expect(parseSettings({ [name]: typed }).settings[name]).toBe(expected);
});

test.each([
  ["quotaBackendBytes", "4h", "write a whole number of bytes, or a size such as 4GiB"],
  ["quotaBackendBytes", "4constructor", "write a whole number of bytes, or a size such as 4GiB"],
  ["dataDiskSizeGb", "10.5GB", "write a whole number of GB, or a size such as 1TB"],
  ["certValidityHours", "6m", "write a whole number of hours, or a duration such as 90d"],
  ["backupIntervalMinutes", "15ms", "write a whole number of minutes, or a duration such as 15m"],
  ["controllerCount", "3GB", "write a whole number"],
])("%s refuses %j", (name, typed, fix) => {
  expect(problemsOf({ [name]: typed })).toEqual([`${name}: got "${typed}"; ${fix}`]);
});

test("the range is checked after the unit is applied", () => {
  expect(problemsOf({ quotaBackendBytes: "9GiB" })).toEqual([
    "quotaBackendBytes: got 9663676416; use 67108864 to 8589934592",
  ]);
});

test.each([
  ["heartbeat-interval", "250ms", "250"],
  ["election-timeout", "2500 ms", "2500"],
  ["election-timeout", "2.5s", "2500"],
  ["auto-compaction-retention", "7d", "168h"],
  // A running cluster may have these, and another spelling would restart its members.
  ["auto-compaction-retention", "8h", "8h"],
  ["auto-compaction-retention", "120m", "120m"],
  ["auto-compaction-retention", "8", "8"],
])("etcd gets %s %j as %j", (flag, typed, expected) => {
  const etcdFlags = JSON.stringify({ "election-timeout": 5000, [flag]: typed });
  expect(parseSettings({ etcdFlags }).settings.etcdFlags[flag]).toBe(expected);
});

test.each(["1s", "100.5ms", "100m"])("heartbeat-interval refuses %j", (typed) => {
  expect(problemsOf({ etcdFlags: `heartbeat-interval=${typed}` })).toEqual([
    expect.stringContaining("write a whole number of milliseconds from 10 to 500"),
  ]);
});
