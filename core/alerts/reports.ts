// What the controllers post to Cloud Monitoring every minute. They post verdicts and not measurements, so the alert
// policies stay the same when a limit changes. remote/alerts has the controllers' side.

import { prefixed } from "../etcd/topology.ts";
import {
  BOOT_DISK_MIN_FREE_PERCENT,
  CRASH_LOOP_FAILURES,
  CRASH_LOOP_MAX_INTERVAL_S,
  DATA_DISK_MIN_FREE_PERCENT,
  DAY_MS,
  EXPIRY_NOTICE_DAYS,
  memberBackupAgeLimitMs,
  NEARLY_FULL_PERCENT,
  REBOOT_OVERDUE_DAYS,
  REPEATED_CRASHES,
} from "../limits.ts";
import type { Settings } from "../settings/index.ts";

/** 1 or 0 for each value of the label `check`: `serving`, or the ID of a finding that the member does not have. */
export const OK_METRIC = "custom.googleapis.com/etcd_on_gce/ok";
/** The number of members that the stack declares. */
export const MEMBERS_METRIC = "custom.googleapis.com/etcd_on_gce/members";
/** Unlike `gce_instance`, this type lets a replaced VM continue its time series. */
export const RESOURCE_TYPE = "generic_node";
export const REPORTER_ROLE = "roles/monitoring.metricWriter";

/** The labels that tell a cluster's reports from the others in its project. */
export interface ClusterLabels {
  readonly location: string;
  readonly namespace: string;
}

/** Two clusters in one project and region need different prefixes. */
export function clusterLabels(settings: Pick<Settings, "region" | "namePrefix">): ClusterLabels {
  return { location: settings.region, namespace: prefixed(settings.namePrefix, "etcd") };
}

/** The option `reports` of the converge phase: NAME=VALUE,…. It is empty if alerts are off. */
export function reportsOption(
  settings: Pick<
    Settings,
    "alerts" | "region" | "namePrefix" | "backupIntervalMinutes" | "controllerCount" | "certEarlyRenewalHours"
  >,
): string {
  const values = {
    ...clusterLabels(settings),
    nearlyFullPercent: NEARLY_FULL_PERCENT,
    dataDiskFreePercent: DATA_DISK_MIN_FREE_PERCENT,
    bootDiskFreePercent: BOOT_DISK_MIN_FREE_PERCENT,
    repeatedCrashes: REPEATED_CRASHES,
    crashLoopFailures: CRASH_LOOP_FAILURES,
    crashLoopSeconds: CRASH_LOOP_MAX_INTERVAL_S,
    caHours: 24 * EXPIRY_NOTICE_DAYS,
    // Any earlier, `pulumi up` would not renew the certificate yet.
    certificateHours: Math.min(24 * EXPIRY_NOTICE_DAYS, settings.certEarlyRenewalHours),
    backupAgeSeconds: memberBackupAgeLimitMs(settings.backupIntervalMinutes, settings.controllerCount) / 1000,
    rebootSeconds: (REBOOT_OVERDUE_DAYS * DAY_MS) / 1000,
  };
  const pairs = Object.entries(values).map((pair) => pair.join("="));
  return settings.alerts ? pairs.join(",") : "";
}

/** Reads the labels back from {@link reportsOption}. Undefined if alerts are off. */
export function labelsIn(option = ""): ClusterLabels | undefined {
  const { location, namespace } = Object.fromEntries(option.split(",").map((pair) => pair.split("=")));
  return location && namespace ? { location, namespace } : undefined;
}
