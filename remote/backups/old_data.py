"""
Moves a member's data aside for a restore, and back again if the restore is aborted. Both can be killed at any point and
run again.
"""

from pathlib import Path
from typing import Optional

from backups.restore_records import DATA, RESTORED_FOR
from cluster.archives import new_archive
from host.clock import STAMP
from host.files import clear, sync, write_file
from host.log import log
from host.paths import DISK_MOUNT

MEMBER = DATA / "member"
# Names the archive with the data from before the restore, and is empty if there was none. The newest archive may be
# from an earlier join or restore, and a member that started on it would have forgotten its votes.
OLD_DATA_IS_IN = DISK_MOUNT / "archived-for-restore"
DISCARDED = DISK_MOUNT / "discarded"


def move_old_data_aside() -> None:
    """Leaves the data directory empty."""
    discard_restored_data()
    if MEMBER.exists():
        archive = new_archive()
        note_archive(archive)
        log(f"moving the old data to {archive}")
        MEMBER.rename(archive / "member")
        # A power loss must not bring the old data back.
        sync(DATA)
    elif not OLD_DATA_IS_IN.exists():
        note_archive(None)


def put_old_data_back() -> None:
    discard_restored_data()
    name = OLD_DATA_IS_IN.read_text() if OLD_DATA_IS_IN.exists() else ""
    archive = DISK_MOUNT / name
    if name and (archive / "member").exists() and not MEMBER.exists():
        log(f"moving the old data back from {archive}")
        (archive / "member").rename(MEMBER)
        sync(DATA)
    if name and archive.exists() and not any(archive.iterdir()):
        archive.rmdir()
    clear(OLD_DATA_IS_IN)


def discard_restored_data() -> None:
    """Deletes restored data on which etcd has not started. A rename comes first, so that no part of it can remain."""
    clear(DISCARDED)
    if not RESTORED_FOR.exists():
        return
    if not OLD_DATA_IS_IN.exists():
        note_archive(unnoted_archive())
    MEMBER.rename(DISCARDED)
    sync(DATA)
    clear(DISCARDED)


def note_archive(archive: Optional[Path]) -> None:
    write_file(OLD_DATA_IS_IN, archive.name if archive else "")
    sync(DISK_MOUNT)


def unnoted_archive() -> Optional[Path]:
    """
    Formats before 8b7490b2 do not note the archive. Each attempt of such a restore built the new data first, and then
    archived whatever was in its place, which may have been the data of the attempt before.
    """
    built = RESTORED_FOR.stat().st_mtime_ns
    for archive in sorted(DISK_MOUNT.glob(f"archive-{STAMP}"), reverse=True):
        if archive.stat().st_mtime_ns < built:
            break
        earlier_attempt = archive / "member" / RESTORED_FOR.name
        if not earlier_attempt.exists():
            return archive
        built = earlier_attempt.stat().st_mtime_ns
    return None
