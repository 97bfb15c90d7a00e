"""
Reports on this controller's member for the command-line tool. It changes nothing, and leaves it to
cli/health to judge the facts. A value that could not be read is null, so that a broken controller still
reports the rest.
"""

import re
from pathlib import Path
from typing import Optional

import answers
from alerts.delivery import reports_status
from backups.restore_records import RESTORED_FOR, restore_state
from backups.revision import stored_revision
from backups.status import LAST_FAILURE, TIMER_NAME, backup_after_restore, last_failure, last_good_backup
from backups.status import seconds_since_backup
from cluster import stop_lock
from cluster.connections import drops_connections, probe_others
from cluster.consistency import members_ahead
from cluster.etcd import LOCAL, ask_all, member_ids, metrics, raised_alarms, status, versions
from cluster.exit_reasons import exited_on_unreadable_data, is_retrying
from cluster.fsync import wal_fsync_times
from cluster.live_member import own_status
from cluster.quota import quota_in_use
from cluster.rolled_back import is_rolled_back
from cluster.stop_rule import LockUnavailable
from errors import or_default, or_null
from host import clock
from host.config import linked_version
from host.crashes import WINDOW_HOURS, are_crashes_acknowledged, clean_stop_time, latest_failures, recent_crashes
from host.data_presence import has_data
from host.disk import is_mounted
from host.disk_probe import probe_data_disk
from host.files import disk_use
from host.openssl import expiry_of, issuer_expiry
from host.paths import BOOT_MOUNT, BUCKET_RECORD, DATA_DIR, ETC
from host.reboot_need import BEGUN, reasons_to_reboot, seconds_reboot_due
from host.systemd import is_awaiting_restart, is_defragmenting, is_down, is_timer_on
from inputs import Declared
from requests.rollout import member_state
from urls import client_url

# Like an unmounted disk, a stalled one shows no records. Its `data` is `unknown`, which tells the tool not to rely on that.
NO_RESTORE_RECORDS: answers.RestoreState = {
    "inProgress": None,
    "unstarted": "",
    "history": [],
    "fingerprint": "",
    "silentAtStart": None,
    "mayHaveNewWrites": True,
    "isEtcdDisabled": False,
}


def report_status_with_probes(declared: Declared) -> answers.MemberStatus:
    """A member that is not serving is reported anyway, so it does not wait for any probes."""
    facts = report_status(declared)
    if facts["state"] == "serving" and (reaches := or_null(lambda: probe_others(declared))):
        reached = {name: client_url(declared.peer_urls[name]) for name, ports in reaches.items() if ports["client"]}
        facts["reaches"] = reaches
        closed = {declared.peer_urls[name]: name for name, ports in reaches.items() if ports["peer"] is False}
        facts["droppedBy"] = [closed[url] for url, drops in ask_all(drops_connections, closed).items() if drops]
        facts["isBehind"] = or_null(lambda: members_ahead(reached, facts["revision"] or 0))
    return facts


def report_status(declared: Declared) -> answers.MemberStatus:
    stall, is_read_only = probe_data_disk()
    # etcd waits for a stalled disk too, so it cannot serve.
    state: answers.State = member_state(declared) if not stall else "stopped" if is_down() else "unhealthy"
    may_answer = state != "stopped" and not stall
    # A frozen etcd would make every further request wait for its timeout.
    running = or_null(lambda: versions().server) if may_answer else None
    own = or_null(own_status) if running else None
    lock_holder, is_denied = read_lock() if state == "serving" else (None, False)
    knows_leader = or_null(has_leader) if own and state == "unhealthy" else None
    # Listing the alarms needs a leader, and would wait five seconds for one.
    can_list_alarms = running and state != "no-quorum" and knows_leader is not False
    return {
        "time": int(clock.now()),
        "state": state,
        "stoppedAt": or_null(stopped_at) if state == "stopped" else None,
        "version": running or linked_version(),
        "memberIds": or_null(lambda: ids_by_name(declared)) if may_answer else None,
        "clusterId": own.cluster_id if own else None,
        "role": own.role if own else None,
        "hasLeader": knows_leader,
        "revision": own.revision if own else None,
        "isBehind": None,
        "reaches": None,
        "droppedBy": None,
        "sizeBytes": own.usage.size if own else None,
        "inUseBytes": own.usage.in_use if own else None,
        # Reading the environment of a process can block while that process waits for a page of its database.
        "quotaBytes": None if stall else or_null(quota_in_use),
        "compactedRevision": or_null(compacted_revision) if own else None,
        "alarms": or_null(raised_alarms) if can_list_alarms else None,
        "lockHolder": lock_holder,
        "isAccessDenied": is_denied,
        "walFsync": or_null(wal_fsync) if running else None,
        "crashes": or_null(crashes),
        "failures": or_null(failures),
        "isRestarting": or_null(lambda: is_awaiting_restart() or is_retrying()),
        "isDiskReadOnly": None if state == "serving" else is_read_only,
        "diskStall": stall,
        "bootDisk": or_null(lambda: disk(BOOT_MOUNT)),
        "dataDisk": None if stall else or_null(lambda: disk(DATA_DIR) if is_mounted() else None),
        "certificateExpiry": or_null(lambda: expiry_of(ETC / "kubernetes.pem")),
        "caExpiry": or_null(lambda: issuer_expiry(ETC)),
        "backups": or_null(backups),
        "reports": or_null(reports_status),
        "rebootReasons": reasons_to_reboot(),
        "rebootDueSeconds": or_null(seconds_reboot_due),
        "isRebooting": BEGUN.exists(),
        "data": "unknown" if stall else or_null(data_state) or "unknown",
        "isRolledBack": None if stall else or_null(is_rolled_back),
        "restore": NO_RESTORE_RECORDS if stall else restore_state(),
    }


def stopped_at() -> Optional[int]:
    """A defragmentation and a reboot stop etcd cleanly too, but they start it again by themselves."""
    return None if is_defragmenting() or BEGUN.exists() else clean_stop_time()


def has_leader() -> bool:
    return status()["Leader"] != 0


def read_lock() -> tuple[Optional[str], bool]:
    """Returns who holds the stop lock, and whether etcd refused to say. Only authentication makes it refuse a read."""
    try:
        return or_null(lambda: stop_lock.read(LOCAL).holder), False
    except LockUnavailable:
        return None, True


def data_state() -> answers.DataState:
    """`MemberStatus` in client/requests.ts defines the four states."""
    is_present = has_data()
    if not is_present:
        return "unknown" if is_present is None else "absent"
    # Until etcd has started on restored data, its journal is about the data that the restore has replaced.
    is_broken = not RESTORED_FOR.exists() and or_default(exited_on_unreadable_data, default=False)
    return "unreadable" if is_broken else "readable"


def ids_by_name(declared: Declared) -> dict[str, str]:
    """Includes the other members, because one that is down cannot report its own ID."""
    ids = member_ids(declared.own_peer_url)
    return {name: f"{ids[url]:x}" for name, url in declared.peer_urls.items() if url in ids}


def compacted_revision() -> int:
    """Returns 0 before the first compaction, for which etcd reports -1."""
    return max(0, int(float(re.findall(r"^etcd_debugging_mvcc_compact_revision (\S+)$", metrics(), re.M)[0])))


def wal_fsync() -> answers.WalFsync:
    times = wal_fsync_times()
    return {"p99Ms": times.p99_ms, "samples": times.samples}


def crashes() -> answers.Crashes:
    found = recent_crashes()
    return {
        "windowHours": WINDOW_HOURS,
        "count": len(found),
        "last": {"time": found[-1].unix_time, "result": found[-1].result} if found else None,
        "areAcknowledged": are_crashes_acknowledged(),
    }


def failures() -> list[answers.Crash]:
    return [{"time": failure.unix_time, "result": failure.result} for failure in latest_failures()]


def disk(path: Path) -> answers.DiskUse:
    used = disk_use(path)
    return {"spacePercent": used.space_percent, "inodesPercent": used.inodes_percent}


def backups() -> answers.Backups:
    """Raises FileNotFoundError if this controller has no bucket."""
    bucket = BUCKET_RECORD.read_text()
    return {
        "last": last_good_backup(bucket),
        "ageSeconds": seconds_since_backup(),
        "failure": last_failure(),
        "failureTime": or_null(lambda: int(LAST_FAILURE.stat().st_mtime)),
        "afterRestore": backup_after_restore(),
        "isTimerOn": is_timer_on(TIMER_NAME),
    }


def report_stored_revision(_: Declared) -> answers.StoredRevision:
    """Reads the whole database file, which takes seconds per GB, so it is not part of the status."""
    # A running etcd holds a lock on the file, and the read would wait for it.
    return {"revision": stored_revision(linked_version()) if is_down() else None}
