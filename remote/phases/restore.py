"""
Runs between `install` and `bootstrap`, on all controllers in parallel, and replaces this member's data with a backup.
No member starts until every controller has finished.
"""

import shutil
from pathlib import Path
from typing import Optional

from backups.revision import require_above, served_revision, start_revision
from backups.snapshot import SPARE_MIB, can_bump_revision, is_complete_snapshot, restore_snapshot, status_of
from backups.storage import download
from cluster.blockers import refuse_on, restore_blockers
from cluster.join import archive_data
from cluster.quota import MIB
from cluster.versions import series_of
from errors import Refusal
from host.config import apply_declared
from host.disk import require_data_disk
from host.files import clear, free_mib, put_file, sync
from host.log import log
from host.paths import DISK_MOUNT, MEMBER_WAS_HERE, RUN_DIR
from host.process import run_or_refuse
from inputs import Restore, RestoreRun

# The new data directory is built here, next to the old one.
NEW = DISK_MOUNT / "restored"
DATA = DISK_MOUNT / "data"
# Marks restored data that `bootstrap` has not accepted yet. While it exists, start-guard.sh does not let etcd start.
RESTORED_FOR = DATA / "member/restored-for"
# Names the backup that this cluster runs on. It outlives the VM, and is true even when Pulumi's state is out of date.
RESTORED_FROM = DISK_MOUNT / "restored-from"
# Tells the last phase of this run that clients are waiting for it.
JUST_RESTORED = RUN_DIR / "just-restored"
# A bbolt file is a whole number of pages, and a snapshot has 32 more bytes.
PAGE_BYTES = 4096


def restore(declared: RestoreRun) -> None:
    if not declared.backup:
        log("this controller was added after the restore, so it joins the other members")
        return
    require_data_disk()
    # The Pulumi program checks this beforehand, but it cannot ask VMs that are stopped or missing.
    if restored_from() == declared.backup:
        log(f"{declared.backup} has already been restored here, so the data is left unchanged")
        return
    refuse_on(declared, restore_blockers(declared))
    # Remove what a killed run has left.
    clear(NEW)
    NEW.mkdir(mode=0o700)
    try:
        revision = make_data(declared)
        refuse_on(declared, restore_blockers(declared))
        archive_data()
        (NEW / "data/member").rename(DATA / "member")
    finally:
        clear(NEW)
    sync(DATA)
    log(f"restored {declared.backup}")
    if revision:
        # The program compares this line across the members before it starts any of them.
        print(f"revision {revision}")


def make_data(declared: RestoreRun) -> Optional[int]:
    """
    Builds the new data directory, and returns the revision that it was bumped to, if any. The backup's address is the
    cluster token, so that no member of the old cluster is mistaken for a member of the new one.
    """
    backup = NEW / "backup.db"
    download(declared.backup, backup, if_missing="correct restoreFrom")
    need, free = backup.stat().st_size // MIB + SPARE_MIB, free_mib(DISK_MOUNT)
    if free < need:
        what = f"the data disk has {free} MiB free, and the restore needs {need} MiB"
        raise Refusal(
            "DATA_DISK_FULL",
            what,
            f"remove {DISK_MOUNT}/archive-* directories that you no longer need, or raise dataDiskSizeGb",
        )
    backup_revision = checked_revision(declared, backup)
    flags = [
        f"--name={declared.name}",
        f"--initial-cluster={declared.members}",
        f"--initial-cluster-token={declared.backup}",
        f"--initial-advertise-peer-urls={declared.own_peer_url}",
    ]
    if not is_complete_snapshot(backup):
        log(f"{declared.backup} has no checksum, so it is restored as a copy of a member's database file")
        flags.append("--skip-hash-check")
    revision = None
    if can_bump_revision(declared.version):
        revision = start_revision(backup_revision, int(declared.revision))
        # Data that an interrupted run of a restore put in place has never been served.
        if not RESTORED_FOR.exists():
            require_above(revision, served_revision(declared.version))
        # Marking the revision as compacted makes every older watch fail, so that its client lists again.
        flags += [f"--bump-revision={revision - backup_revision}", "--mark-compacted"]
    if not restore_snapshot(declared.version, backup, NEW / "data", *flags):
        raise damaged(declared, "for the reason above")
    (NEW / "data/member" / RESTORED_FOR.name).write_text(settings_of(declared))
    for path in [NEW / "data/member", *(NEW / "data/member").rglob("*")]:
        shutil.chown(path, "etcd", "etcd")
    run_or_refuse("sync", "--file-system", str(NEW))
    return revision


def checked_revision(declared: Restore, backup: Path) -> int:
    """A copy of a member's database has no checksum, so only its structure and its length show that it is complete."""
    size = backup.stat().st_size
    if size == 0 or not is_complete_snapshot(backup) and size % PAGE_BYTES != 0:
        raise damaged(
            declared, f"because its {size} bytes are neither a complete snapshot nor a complete database file"
        )
    status = status_of(declared.version, backup)
    if not status:
        raise damaged(declared, "for the reason above")
    if status.size > size:
        raise damaged(declared, f"because it has only {size} of the database's {status.size} bytes")
    return status.revision


def damaged(declared: Restore, why: str) -> Refusal:
    what = f"{declared.backup} cannot be restored, {why}, and nothing was changed on {declared.name}"
    return Refusal("BACKUP_DAMAGED", what, "set restoreFrom to an older backup, or to a new copy")


def restored_from() -> str:
    """Returns the backup that this cluster was restored from, or an empty string."""
    return RESTORED_FROM.read_text() if RESTORED_FROM.exists() else ""


def settings_of(declared: Restore) -> str:
    return f"restoreFrom {declared.backup!r}, etcd {series_of(declared.version)} and controllerCount {len(declared.peer_urls)}"


def accept_restored_data(declared: Restore) -> None:
    """Allows etcd to start on the restored data, with the declared version and settings, whatever ran here before."""
    made_for = RESTORED_FOR.read_text()
    if made_for != settings_of(declared):
        what = f"a backup was restored here with {made_for}, but the settings now have {settings_of(declared)}"
        fix = "revert the settings, restore a copy of the backup from another folder, or abort: docs/operate/restore.md"
        raise Refusal("RESTORE_UNFINISHED", what, fix)
    apply_declared(declared)
    put_file(MEMBER_WAS_HERE, f"{declared.version}\n")
    JUST_RESTORED.touch()
    clear(RESTORED_FOR)
    sync(RESTORED_FOR.parent)
