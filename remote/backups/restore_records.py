"""
What a data disk records about restores. These files outlive the VM, and are true even when Pulumi's state is out of
date or the person who began the restore is gone.
"""

import hashlib
import json
import re
from typing import NamedTuple, Optional

from answers import RestoreInProgress, RestoreState
from errors import Refusal, or_default
from host.files import clear, put_file, sync
from host.paths import DISK_MOUNT, RUN_DIR
from host.systemd import etcd_property

DATA = DISK_MOUNT / "data"
# Marks restored data that `bootstrap` has not accepted yet. While it exists, start-guard.sh does not let etcd start.
RESTORED_FOR = DATA / "member/restored-for"
# Format 9ceef1f names the last restored backup here. The next `bootstrap` moves it into the history.
RESTORED_FROM = DISK_MOUNT / "restored-from"
# Lists every backup that this disk's cluster has started on, oldest first.
HISTORY = DISK_MOUNT / "restore-history"
# The `restore` command writes this as its first step, and removes it as its last step.
MARKER = DISK_MOUNT / "restore-in-progress"
# Lists the controllers that did not answer when the marker was written.
SILENT_AT_START = DISK_MOUNT / "restore-began-without"
# Has the time of the last write to the WAL when the restore stopped etcd.
STOPPED_AT = DISK_MOUNT / "restore-stopped-at"
# Names the run of that command which this controller obeys: see restore_claim.py.
CLAIM = RUN_DIR / "restore-claim"
# Tells the last phase of this run that clients are waiting for it.
JUST_RESTORED = RUN_DIR / "just-restored"


class Marker(NamedTuple):
    """A restore in progress. The fields after `backup` let anyone continue it the way it was begun."""

    backup: str
    # The command's argument: the name of a survivor, or the backup's address.
    source: str
    # When it began, in milliseconds since 1970. This determines the revision at which the cluster starts.
    beganMs: Optional[int] = None
    configKey: Optional[str] = None
    # Whether the read access to the bucket is the restore's to grant and revoke. It is not if the user had granted it.
    grant: Optional[bool] = None
    bucketProject: Optional[str] = None
    ignoreSurvivors: Optional[bool] = None

    def as_answer(self) -> RestoreInProgress:
        return {
            "backup": self.backup,
            "source": self.source,
            "beganMs": self.beganMs,
            "configKey": self.configKey,
            "grant": self.grant,
            "bucketProject": self.bucketProject,
            "ignoreSurvivors": self.ignoreSurvivors,
        }


def read_marker() -> Optional[Marker]:
    return Marker(**json.loads(MARKER.read_text())) if MARKER.exists() else None


def write_marker(marker: Marker) -> None:
    put_file(MARKER, json.dumps(marker._asdict()))
    sync(DISK_MOUNT)


def clear_marker() -> None:
    for file in (STOPPED_AT, SILENT_AT_START, MARKER):
        clear(file)


def last_wal_write() -> str:
    return str(max((file.stat().st_mtime_ns for file in DATA.glob("member/wal/*.wal")), default=0))


def record_stop() -> None:
    put_file(STOPPED_AT, last_wal_write())


def may_have_new_writes() -> bool:
    """Someone may have started or disabled etcd by hand. Formats before a18383a4 have neither of these two files."""
    if not STOPPED_AT.exists():
        return SILENT_AT_START.exists()
    try:
        return STOPPED_AT.read_text() != last_wal_write()
    except FileNotFoundError:
        # A running etcd deletes old WAL files.
        return True


def unstarted_backup() -> str:
    """Returns the backup that has replaced this member's data, if etcd has not started on it yet."""
    found = RESTORED_FOR.exists() and re.match(r"restoreFrom ['\"](.*)['\"], etcd ", RESTORED_FOR.read_text())
    return found[1] if found else ""


def restore_in_progress() -> Optional[Marker]:
    """A restore by `pulumi up` alone, or of a format before 8b7490b2, has no marker. Its data gives it away."""
    backup = unstarted_backup()
    return read_marker() or (Marker(backup, source=backup) if backup else None)


def restore_history() -> list[str]:
    listed = HISTORY.read_text().splitlines() if HISTORY.exists() else []
    current = [RESTORED_FROM.read_text()] if RESTORED_FROM.exists() else []
    return list(dict.fromkeys(listed + current))


def claimed_by() -> str:
    return CLAIM.read_text() if CLAIM.exists() else ""


def restore_state() -> RestoreState:
    """Everything that this controller records."""
    marker, unstarted, history = restore_in_progress(), unstarted_backup(), restore_history()
    return {
        "inProgress": marker.as_answer() if marker else None,
        "unstarted": unstarted,
        "history": history,
        "fingerprint": hashlib.sha256(json.dumps([marker, unstarted, history, claimed_by()]).encode()).hexdigest(),
        "silentAtStart": SILENT_AT_START.read_text().split() if SILENT_AT_START.exists() else None,
        "mayHaveNewWrites": may_have_new_writes(),
        "isEtcdDisabled": or_default(lambda: etcd_property("UnitFileState") == "disabled", default=False),
    }


def record_restore_from(backup: str) -> None:
    """Records the value of `restoreFrom`. The history keeps its entries when that setting changes or is removed."""
    history = restore_history()
    if backup and backup not in history:
        history.append(backup)
    if history and put_file(HISTORY, "".join(f"{each}\n" for each in history)):
        sync(DISK_MOUNT)
    clear(RESTORED_FROM)


def pending_restore() -> Optional[Refusal]:
    """Returns the reason to leave this member alone, if a restore has begun and the member has not started on it."""
    marker = restore_in_progress()
    if not marker or marker.backup in restore_history():
        return None
    what = f"a restore of {marker.backup} is in progress, so nothing was changed"
    fix = "'npx --no etcd-on-gce status' prints the commands that continue it or abort it"
    return Refusal("RESTORE_IN_PROGRESS", what, fix)


def refuse_during_restore() -> None:
    if refusal := pending_restore():
        raise refusal
