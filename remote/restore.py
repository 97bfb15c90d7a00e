"""
Between `install` and `bootstrap`, in parallel over the nodes: puts a backup's data in the place of this member's. No member
starts before all have it.
"""

import shutil

from declared import apply_declared
from disk import require_data_disk
from files import clear, put_file, sync
from inputs import Restore
from join import archive_data
from node import DISK_MOUNT, MEMBER_WAS_HERE, Refusal, free_mib, log, must
from quota import MIB
from reasons import against_running, refuse_on
from release import series_of
from snapshot import SPARE_MIB, restore_snapshot
from storage import download

# Everything is tried here, beside the old data.
NEW = DISK_MOUNT / "restored"
DATA = DISK_MOUNT / "data"
# Says what a backup's data was made for, until bootstrap takes it. Before that, start-guard.sh lets no etcd start on it.
RESTORED_FOR = DATA / "member/restored-for"


def restore(declared: Restore) -> None:
    if not declared.backup:
        log("the restore was before this controller came: it joins the others")
        return
    require_data_disk()
    refuse_on(declared, against_running(declared))
    # What a run that was killed has left.
    clear(NEW)
    NEW.mkdir(mode=0o700)
    try:
        make_data(declared)
        refuse_on(declared, against_running(declared))
        archive_data()
        (NEW / "data/member").rename(DATA / "member")
    finally:
        clear(NEW)
    sync(DATA)
    log(f"has the data of {declared.backup}")


def make_data(declared: Restore) -> None:
    """The backup's own address makes the cluster another one: no member of the old one is mistaken for one of it."""
    backup = NEW / "backup.db"
    download(declared.backup, backup)
    need, free = backup.stat().st_size // MIB + SPARE_MIB, free_mib(DISK_MOUNT)
    if free < need:
        words = f"the data disk has {free} MiB free, and the restore needs {need} MiB"
        raise Refusal(
            f"DATA_DISK_FULL: {words}; remove {DISK_MOUNT}/archive-* that are not needed, or raise dataDiskSizeGb"
        )
    if not restore_snapshot(
        declared.version,
        backup,
        NEW / "data",
        f"--name={declared.name}",
        f"--initial-cluster={declared.members}",
        f"--initial-cluster-token={declared.backup}",
        f"--initial-advertise-peer-urls={declared.own_peer_url}",
    ):
        words = (
            f"{declared.backup} cannot be restored, for the reason above, and nothing was changed on {declared.name}"
        )
        raise Refusal(f"BACKUP_DAMAGED: {words}; set restoreFrom to an older one")
    (NEW / "data/member" / RESTORED_FOR.name).write_text(settings_of(declared))
    for path in [NEW / "data/member", *(NEW / "data/member").rglob("*")]:
        shutil.chown(path, "etcd", "etcd")
    must("sync", "--file-system", str(NEW))


def settings_of(declared: Restore) -> str:
    return f"restoreFrom {declared.backup!r}, etcd {series_of(declared.version)} and controllerCount {len(declared.peer_urls)}"


def take_restored_data(declared: Restore) -> None:
    """Lets etcd start on it with what is declared, whatever ran here before."""
    made_for = RESTORED_FOR.read_text()
    if made_for != settings_of(declared):
        words = f"a backup was restored here with {made_for}, and the settings say {settings_of(declared)}"
        how = (
            "set them back, or restore a copy of the backup from another folder, or give it up: docs/operate/restore.md"
        )
        raise Refusal(f"RESTORE_UNFINISHED: {words}; {how}")
    apply_declared(declared)
    put_file(MEMBER_WAS_HERE, f"{declared.version}\n")
    clear(RESTORED_FOR)
    sync(RESTORED_FOR.parent)
