"""
Judges this member for the alerts. Apart from `serving`, each check has the ID of the finding in cli/health that explains
it, and gets its limit from core/limits.ts. tests/unit/cli/health/verdicts.test.ts compares the two.
"""

from pathlib import Path
from typing import Callable, Mapping

from backups.status import TIMER_NAME, last_failure, seconds_since_backup
from cluster.etcd import raised_alarms
from cluster.live_member import LiveMember, own_status
from cluster.quota import quota_in_use
from errors import or_null
from host import clock
from host.crashes import are_crashes_acknowledged, recent_crashes, will_crash_again
from host.disk import is_mounted
from host.disk_probe import probe_data_disk
from host.files import disk_use
from host.openssl import expiry_of, issuer_expiry
from host.paths import BOOT_MOUNT, BUCKET_RECORD, DATA_DIR, ETC
from host.reboot_need import seconds_reboot_due
from host.systemd import is_down, is_timer_on
from inputs import Report


def verdicts(report: Report) -> dict[str, bool]:
    """
    Returns whether each check passes. One that cannot be made fails, unless the member is down, which has its own alert.
    """
    limits, is_stalled = report.options, bool(probe_data_disk().stall)
    is_up = not is_stalled and bool(or_null(lambda: not is_down() and LiveMember(report).is_serving()))
    results = {name: or_null(passes) for name, passes in upkeep_checks(limits, is_up, is_stalled).items()}
    return {
        # A member with a full database counts as healthy, but rejects writes. etcd's authentication may hide the
        # alarms for good, so a list that cannot be read must not count as an outage.
        "serving": is_up and not or_null(raised_alarms) and not or_null(lambda: is_in_crash_loop(limits)),
        **{name: bool(passed) for name, passed in results.items() if passed is not None or is_up},
    }


def is_in_crash_loop(limits: Mapping[str, str]) -> bool:
    """Raises KeyError during an upgrade from format 35132126, until `converge` has added these limits to the unit."""
    return will_crash_again(int(limits["crashLoopFailures"]), int(limits["crashLoopSeconds"]))


def upkeep_checks(limits: Mapping[str, str], is_up: bool, is_stalled: bool) -> dict[str, Callable[[], bool]]:
    def limit(name: str) -> int:
        return int(limits[name])

    checks: dict[str, Callable[[], bool]] = {
        "boot-disk-full": lambda: free_percent(BOOT_MOUNT) >= limit("bootDiskFreePercent"),
        "member-crashed": lambda: are_crashes_acknowledged() or len(recent_crashes()) < limit("repeatedCrashes"),
        "certificate-expiring": lambda: hours_until(expiry_of(ETC / "kubernetes.pem")) > limit("certificateHours"),
        "ca-expiring": lambda: hours_until(issuer_expiry(ETC)) > limit("caHours"),
    }
    # Without the mount, df would measure the boot disk.
    if not is_stalled and or_null(is_mounted):
        checks["data-disk-full"] = lambda: free_percent(DATA_DIR) >= limit("dataDiskFreePercent")
    if is_up:
        most = limit("nearlyFullPercent")
        checks["database-nearly-full"] = lambda: 100 * own_status().usage.size < most * quota_in_use()
    if BUCKET_RECORD.exists():
        oldest_s = limit("backupAgeSeconds")
        checks["backup-failed"] = lambda: not last_failure()
        checks["backup-overdue"] = lambda: is_timer_on(TIMER_NAME) and seconds_since_backup() < oldest_s
    # During an upgrade from format 5644450f, the unit lacks this limit until `converge` has rewritten it.
    if "rebootSeconds" in limits:
        checks["reboot-due"] = lambda: (seconds_reboot_due() or 0) < limit("rebootSeconds")
    return checks


def hours_until(unix_time: int) -> float:
    return (unix_time - clock.now()) / 3600


def free_percent(mount: Path) -> int:
    return 100 - max(disk_use(mount))
