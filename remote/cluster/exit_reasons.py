"""Finds out why etcd exited: it was wrongly treated as removed, or it cannot read its data."""

import re
from pathlib import Path
from typing import Iterable

from cluster.etcd import Member
from host import clock
from host.files import file_contains, has_wal
from host.systemd import is_awaiting_restart, is_down, journal

# What etcd logs before it exits on a corrupt WAL or database. A full disk or an unreadable private key must not
# match.
UNREADABLE = re.compile(
    r"is out of range \[lastIndex|crc mismatch|wal: (file not found|slice bounds|unexpected)|walpb: |failed to recover v3 backend|failed to find database snapshot|invalid database|invalid page type|checksum error|page [0-9]+ already freed|assertion failed: Page|snap: (no available snapshot|empty snapshot|snapshot file)|proto: (illegal|wrong) wireType|failed to read WAL, cannot be repaired|error unmarshalling"
)


def marked_as_removed(database: Path, members: Iterable[Member]) -> str:
    """
    Names the members that the database marks as removed. bbolt stores a key next to its value, here the member ID and
    "removed". 3.6 obeys these marks, and 3.5 does not.
    """
    marked = [member for member in members if file_contains(f"{member.id:x}removed", database)]
    return ", ".join(f"{member.name} ({member.id:x})" for member in marked)


def exited_as_removed() -> bool:
    """
    True if etcd exited because another member said it was removed. That is a clean exit, so systemd does not restart
    it.
    """
    return is_down() and "the member has been permanently removed from the cluster" in journal("--lines", "40")


def exited_on_unreadable_data() -> bool:
    """True if etcd has exited, or keeps exiting, because it cannot read its data."""
    if not has_wal() or not UNREADABLE.search(journal("--lines", "80")):
        return False
    # While etcd is exiting, the unit is briefly in neither state, so poll.
    for _ in range(20):
        if is_down() or is_awaiting_restart():
            return True
        clock.sleep(0.1)
    return False


def exit_reason() -> str:
    """Returns an empty string for any other cause."""
    if exited_as_removed():
        return "another member told this one that it was removed"
    return "etcd cannot start on its own data" if exited_on_unreadable_data() else ""
