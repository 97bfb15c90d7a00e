"""
Keeps etcd from starting on a data disk that was recreated from a snapshot or another copy.

Such a member has forgotten votes and writes that it had acknowledged. Alone, it panics when the leader finds that its
log has gone backwards. A majority of them would elect a leader, and serve old revisions again with different contents.
So the data is only kept as a source for `restore`, or archived when the member rejoins.
"""

from datetime import datetime

from cluster.exit_reasons import exited_on_unreadable_data
from cluster.member_list import healthy_other
from errors import Refusal, or_default
from host.files import has_wal, put_file, sync
from host.paths import DATA_DIR, DISK_MOUNT
from host.systemd import etcd_state
from inputs import Declared

# start-guard.sh obeys this mark. It moves with the data: into an archive, and back again if a restore is aborted.
ROLLED_BACK = DATA_DIR / "member/rolled-back"
# The creation time of the last copy that was examined. A copy of this disk has the same file, but a later time.
EXAMINED_COPY = DISK_MOUNT / "examined-copy"


def mark_if_rolled_back(copied: str) -> None:
    """Marks the data that a copied disk came with, but not the data that it gets later from a restore or a join."""
    if not copied or (EXAMINED_COPY.exists() and EXAMINED_COPY.read_text() == copied):
        return
    if has_wal() and not is_in_use(copied):
        # mkdir does not follow a link, which etcd could have put in its own directory.
        ROLLED_BACK.mkdir(exist_ok=True)
        sync(ROLLED_BACK.parent)
    put_file(EXAMINED_COPY, copied)
    sync(DISK_MOUNT)


def is_in_use(copied: str) -> bool:
    """
    True if etcd already works on this copy, because someone attached it by hand, or because it was set up without
    EXAMINED_COPY, which formats up to 8b7490b2 may lack. Its data is then the member's current data, even while etcd is
    stopped.
    """
    if etcd_state() == "active":
        return True
    created = datetime.fromisoformat(copied.replace("Z", "+00:00")).timestamp()
    was_written = any(file.stat().st_mtime > created for file in DATA_DIR.glob("member/wal/*.wal"))
    return was_written and not exited_on_unreadable_data()


def is_rolled_back() -> bool:
    return ROLLED_BACK.exists()


def require_quorum_to_rejoin(declared: Declared) -> None:
    if not or_default(lambda: healthy_other(declared), default=""):
        what = f"the data disk of {declared.name} is a snapshot or another copy, and there is no healthy quorum to rejoin; its data was kept, and etcd was not started"
        fix = "If a majority of the members still have their original disks, bring those back. Otherwise restore from one of the disks: docs/operate/disasters.md#recover-from-disk-snapshots"
        raise Refusal("DATA_ROLLED_BACK", what, fix)
