"""Finds out why etcd exited: it was wrongly treated as removed, or it cannot read its data."""

import re
from pathlib import Path
from typing import Iterable

from cluster.etcd import Member
from host.files import file_contains, has_wal
from host.systemd import etcd_property, etcd_state, is_awaiting_restart, is_down, journal

# What etcd logs before it exits on a corrupt WAL or database. A full disk, a file with the wrong owner or an unreadable
# private key must not match.
DAMAGE = (
    # The raft log and its snapshots.
    r"is out of range \[lastIndex|crc mismatch|walpb: |failed to read WAL, cannot be repaired",
    r"wal: (file not found|slice bounds|unexpected|conflicting metadata|snapshot (mismatch|not found)|max entry size)",
    r"snap: (no available snapshot|empty snapshot|snapshot file)",
    r"failed to recover v3 backend|failed to find database snapshot",
    # The pages of the database file.
    r"invalid (database|meta pages|page type|page allocation|freelist page)|checksum error|file size too small",
    r"failed to get all reachable pages|page [0-9]+ already freed|cannot free page 0 or 1|above high water mark",
    r"assertion failed: ([Pp]age|read: zero-length|can't get freelist)|(misplaced|unexpected) bucket header",
    # bbolt maps the file into memory and trusts its offsets, so a truncated file or a bad offset is a memory fault.
    # Running out of memory there is not damage.
    r"\[signal SIGBUS|\[running\]:\n((runtime(?!\.malloc)|panic|bytes|internal)\b.*\n.*\n)*go\.etcd\.io/bbolt",
    # The records in it.
    r"proto: (illegal|wrong) wireType|error unmarshalling|failed to unmarshal '?(mvccpb|authpb|lease|member)",
    r"range failed to find revision pair|got an unexpected smaller revision",
)
UNREADABLE = re.compile("|".join(DAMAGE))
# systemd logs one of these whenever the process has ended.
ATTEMPT_ENDED = re.compile(r"^etcd\.service: (?:Failed with result|Deactivated successfully|Succeeded)", re.M)
# etcd logs this once it has loaded its data. Any failure before that line has been repaired.
DATA_LOADED = '"msg":"starting etcd server"'
# etcd carries on after these lines, which can quote a client's keys.
NOT_FATAL = re.compile(r'^\{"level":"(debug|info|warn)".*\n', re.M)
# After a memory fault, Go prints the stack of every goroutine.
CRASH_LINES = 3000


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
    if not has_wal() or not (is_down() or is_awaiting_restart() or is_retrying()):
        return False
    # Only the last attempt that has ended counts, together with any that has begun since.
    attempts = ATTEMPT_ENDED.split(journal("--lines", str(CRASH_LINES)))
    since_loaded = "".join(attempts[-2:]).rpartition(DATA_LOADED)[2]
    return UNREADABLE.search(NOT_FATAL.sub("", since_loaded)) is not None


def is_retrying() -> bool:
    """True while systemd starts etcd again after a failure. With a large database, each attempt takes many seconds."""
    return etcd_state() == "activating" and etcd_property("NRestarts") != "0"
