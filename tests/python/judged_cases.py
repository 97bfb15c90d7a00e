"""
Brings a fake controller into each of these states, and saves what it reports to Cloud Monitoring and what it answers to
`status`. tests/unit/cli/health/verdicts.test.ts runs this file with the product's limits, and compares the two.
"""

import json
import os
from pathlib import Path

import pki
import pytest
from fake_controller import ETCD_ENV
from test_crashes import CRASH, FAILED_START, START, log
from test_report import checks
from test_stalled_disk import Stall

REPORTS, RESULTS = os.environ["JUDGED_REPORTS"], Path(os.environ["JUDGED_RESULTS"])
LIMITS = {name: int(value) for name, value in (pair.split("=") for pair in REPORTS.split(",")) if value.isdigit()}
QUOTA_BYTES = 100 << 20
YEAR = (-pki.DAY, 365 * pki.DAY)
FAILS = (1, "", "it has failed\n")


def crash(node, *seconds_ago, event=CRASH, restarts="9"):
    node.unit_properties["etcd"] = {"NRestarts": restarts}
    for seconds in seconds_ago:
        log(node, event, *([START] if event == CRASH else []), hours_ago=0)
        for entry in node.systemd_journal:
            entry.setdefault("time", str(int(node.clock.time() - seconds) * 1_000_000))
            entry["__REALTIME_TIMESTAMP"] = entry["time"]


def fail_to_start(node):
    crash(node, 30, 20, 10, event=FAILED_START)
    log(node, START, hours_ago=0)


def end_in(node, hours, what):
    period = (-pki.DAY, hours * 3600)
    if what == "CA":
        node.write("/etc/etcd/ca.pem", pki.ca(1, period))
    else:
        node.write("/etc/etcd/kubernetes.pem", pki.issue(period=period).cert)


def age_backup(node, seconds):
    time = node.clock.time() - seconds
    os.utime(node.path("/var/lib/etcd-node/newest-backup"), (time, time))


def fail_backup(node):
    node.storage.fail(403)
    node.run("backup", {"name": node.name, "bucket": "my-backups"})


def kill_backup(node):
    node.kill_before("snapshot save")
    node.run("backup", {"name": node.name, "bucket": "my-backups"})


def retry_killed_backup(node):
    kill_backup(node)
    kill_backup(node)
    # The second attempt has left what a running one has.
    node.unit_properties["etcd-backup.service"] = {"SubState": "start"}


def use_database(node, percent, less_bytes=0):
    node.etcd.database_size = QUOTA_BYTES * percent // 100 - less_bytes


def use_disk(node, disk, space, inodes=1):
    setattr(node, f"{disk}_disk_use", f"{space}% {inodes}%")


def need_reboot(node, seconds):
    node.write("/run/reboot-required", "")
    node.write("/run/etcd-node/reboot-due-since", str(node.clock.monotonic() - seconds))


def unmount(node):
    node.is_mounted = False
    use_disk(node, "boot", 99)


BOOT_LIMIT, DATA_LIMIT = (100 - LIMITS[f"{disk}DiskFreePercent"] for disk in ("boot", "data"))
LOOP_S = LIMITS["crashLoopSeconds"]
# Each limit has a case on either side.
CASES = {
    "healthy": lambda node: None,
    "stopped": lambda node: node.etcd.stop(),
    "hung": lambda node: setattr(node.etcd, "hangs", True),
    "no quorum": lambda node: [node.cluster[index].stop() for index in (1, 2)],
    "CORRUPT": lambda node: node.cluster.raise_alarm("CORRUPT"),
    "NOSPACE": lambda node: (use_database(node, 100), node.cluster.raise_alarm("NOSPACE")),
    "frozen disk": lambda node: Stall(node.patch, "writes"),
    "unmounted disk beside a full boot disk": unmount,
    "one crash": lambda node: crash(node, 10),
    "two crashes": lambda node: crash(node, 40, 10),
    "crash loop": lambda node: crash(node, 70, 40, 10),
    "acknowledged crash loop": lambda node: crash(node, 70, 40, 10, restarts="0"),
    "slowest crash loop": lambda node: crash(node, 2 * LOOP_S, LOOP_S, 0),
    "crashes too far apart": lambda node: crash(node, 2 * LOOP_S + 1, LOOP_S, 0),
    "next crash is due": lambda node: crash(node, 115, 85, 55),
    "next crash is overdue": lambda node: crash(node, 121, 91, 61),
    "failed starts, and then a good one": fail_to_start,
    "database below the limit": lambda node: use_database(node, LIMITS["nearlyFullPercent"], less_bytes=1),
    "database at the limit": lambda node: use_database(node, LIMITS["nearlyFullPercent"]),
    "database at its quota": lambda node: use_database(node, 100),
    "boot disk at the limit": lambda node: use_disk(node, "boot", BOOT_LIMIT, BOOT_LIMIT),
    "boot disk out of space": lambda node: use_disk(node, "boot", BOOT_LIMIT + 1),
    "boot disk out of inodes": lambda node: use_disk(node, "boot", 1, BOOT_LIMIT + 1),
    "data disk at the limit": lambda node: use_disk(node, "data", DATA_LIMIT, DATA_LIMIT),
    "data disk out of space": lambda node: use_disk(node, "data", DATA_LIMIT + 1),
    "data disk out of inodes": lambda node: use_disk(node, "data", 1, DATA_LIMIT + 1),
    "certificate before the notice": lambda node: end_in(node, LIMITS["certificateHours"] + 1, "certificate"),
    "certificate within the notice": lambda node: end_in(node, LIMITS["certificateHours"], "certificate"),
    "CA before the notice": lambda node: end_in(node, LIMITS["caHours"] + 1, "CA"),
    "CA within the notice": lambda node: end_in(node, LIMITS["caHours"], "CA"),
    "reboot nearly overdue": lambda node: need_reboot(node, LIMITS["rebootSeconds"] - 60),
    "reboot overdue": lambda node: need_reboot(node, LIMITS["rebootSeconds"]),
    "backup nearly overdue": lambda node: age_backup(node, LIMITS["backupAgeSeconds"] - 10),
    "backup overdue": lambda node: age_backup(node, LIMITS["backupAgeSeconds"]),
    "backup timer off": lambda node: node.unit_properties.update({"etcd-backup.timer": {"ActiveState": "inactive"}}),
    "backup denied": fail_backup,
    "backups denied for long": lambda node: (fail_backup(node), age_backup(node, LIMITS["backupAgeSeconds"])),
    "backup killed": kill_backup,
    "backup killed, and its retry is running": retry_killed_backup,
    "boot disk unread": lambda node: setattr(node, "boot_disk_use", "unreadable"),
    "data disk unread": lambda node: setattr(node, "data_disk_use", "unreadable"),
    "database's size unread": lambda node: node.before_call("endpoint status -w json", lambda: FAILS),
    "quota unread": lambda node: node.remove("/proc"),
    "journal unread": lambda node: (crash(node), node.before_call("journalctl", lambda: FAILS)),
    "certificates unread": lambda node: node.before_call("-enddate", lambda: FAILS),
    "backups unread": lambda node: node.before_call("show etcd-backup", lambda: FAILS),
}


@pytest.mark.parametrize("title", CASES)
def test_the_controller_reports_and_answers(deploy, monkeypatch, title):
    certificates = pki.issue(period=YEAR)._replace(ca=pki.ca(1, YEAR))
    node = deploy("3.5.33", certificates=certificates, env=f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES={QUOTA_BYTES}\n")
    node.converge(bucket="my-backups", reports=REPORTS).ok()
    node.patch = monkeypatch.setattr
    CASES[title](node)
    failed = [name for name, value in checks(node, REPORTS).items() if value == "0"]
    with RESULTS.open("a") as results:
        print(json.dumps({"title": title, "failedChecks": failed, "status": node.status()}), file=results)
