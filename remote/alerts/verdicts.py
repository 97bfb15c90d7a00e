"""
Judges this member for the alerts. Apart from `serving`, each check has the ID of the finding in cli/health that explains
it, and gets its limit from core/limits.ts.
"""

from pathlib import Path
from typing import Callable, Mapping

from backups.status import TIMER_NAME, last_failure, seconds_since_backup
from cluster.etcd import LOCAL, raised_alarms
from cluster.live_member import LiveMember
from cluster.quota import database_size, quota_in_use
from errors import or_null
from host import clock
from host.crashes import are_crashes_acknowledged, recent_crashes
from host.files import disk_use
from host.openssl import expiry_of, issuer_expiry
from host.paths import BOOT_MOUNT, BUCKET_RECORD, DATA_DIR, ETC
from host.systemd import is_down, is_timer_on
from inputs import Report


def verdicts(report: Report) -> dict[str, bool]:
    """
    Returns whether each check passes. One that cannot be made fails, unless the member is down, which has its own alert.
    """
    is_up = bool(or_null(lambda: not is_down() and LiveMember(report).is_serving()))
    results = {name: or_null(passes) for name, passes in upkeep_checks(report.options, is_up).items()}
    return {
        # A member with a full database counts as healthy, but rejects writes. etcd's authentication may hide the
        # alarms for good, so a list that cannot be read must not count as an outage.
        "serving": is_up and not or_null(raised_alarms),
        **{name: bool(passed) for name, passed in results.items() if passed is not None or is_up},
    }


def upkeep_checks(limits: Mapping[str, str], is_up: bool) -> dict[str, Callable[[], bool]]:
    def limit(name: str) -> int:
        return int(limits[name])

    checks: dict[str, Callable[[], bool]] = {
        "data-disk-full": lambda: free_percent(DATA_DIR) >= limit("dataDiskFreePercent"),
        "boot-disk-full": lambda: free_percent(BOOT_MOUNT) >= limit("bootDiskFreePercent"),
        "member-crashed": lambda: are_crashes_acknowledged() or len(recent_crashes()) < limit("repeatedCrashes"),
        "certificate-expiring": lambda: hours_until(expiry_of(ETC / "kubernetes.pem")) > limit("certificateHours"),
        "ca-expiring": lambda: hours_until(issuer_expiry(ETC)) > limit("caHours"),
    }
    if is_up:
        most = limit("nearlyFullPercent")
        checks["database-nearly-full"] = lambda: 100 * database_size(LOCAL) < most * quota_in_use()
    if BUCKET_RECORD.exists():
        oldest_s = limit("backupAgeSeconds")
        checks["backup-failed"] = lambda: not last_failure()
        checks["backup-overdue"] = lambda: is_timer_on(TIMER_NAME) and seconds_since_backup() < oldest_s
    return checks


def hours_until(unix_time: int) -> float:
    return (unix_time - clock.now()) / 3600


def free_percent(mount: Path) -> int:
    return 100 - max(disk_use(mount))
