"""Restores a backup into a temporary directory on the boot disk, for a dry run or for `etcdctl --backup`."""

import fcntl
import os
import select
import shutil
import sys
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Iterator

from backups.restored_data import checked_status, restore_file
from backups.throttle import continue_throttled
from cluster.disk_space import require_scratch_space
from cluster.quota import MIB
from cluster.snapshot_file import SnapshotStatus
from errors import Refusal
from host.paths import RELEASES, SCRATCH
from host.scratch import PREFIX, scratch_directory
from host.storage import download, has_storage_scope
from inputs import Restore, SizedRestore

KIND = "copy"


def obstacle_to_reading(request: Restore) -> str:
    """Says why this controller cannot check the backup until `pulumi up` has changed it."""
    if not (RELEASES / f"v{request.version}").exists():
        return f"etcd {request.version} is not installed there"
    return "" if has_storage_scope() else "its VM has no access scope for Cloud Storage"


@contextmanager
def temporary_copy(request: SizedRestore, what: str, is_throttled: bool) -> Iterator[tuple[Path, SnapshotStatus]]:
    """
    Yields the restored data directory. Its parent is private, and is removed afterwards. `what` names the job in an error.

    If `is_throttled`, the caller continues in a child process, which is killed when the SSH connection closes.
    """
    remove_abandoned_copies()
    require_scratch_space(what, 2 * request.sizeBytes // MIB)
    with scratch_directory(KIND) as scratch, locked(Path(scratch), fcntl.LOCK_SH):
        if is_throttled:
            continue_throttled(Path(scratch), is_cancelled=is_disconnected)
        file, data = Path(scratch) / "backup.db", Path(scratch) / "data"
        download(request.backup, file, if_missing="choose another backup")
        status = checked_status(request, file)
        try:
            restore_file(request, file, data)
        except Refusal:
            # If another job has filled the disk meanwhile, the backup must not be reported as damaged.
            require_scratch_space(what, 0)
            raise
        file.unlink()
        yield data, status


def remove_abandoned_copies() -> None:
    """A copy can outlive a job that is killed. An empty directory is kept, because its job may be about to lock it."""
    for directory in SCRATCH.glob(f"{PREFIX}{KIND}-*"):
        with suppress(OSError):
            if any(directory.iterdir()):
                with locked(directory, fcntl.LOCK_EX | fcntl.LOCK_NB):
                    shutil.rmtree(directory)


@contextmanager
def locked(directory: Path, operation: int) -> Iterator[None]:
    handle = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        fcntl.flock(handle, operation)
        yield
    finally:
        os.close(handle)


def is_disconnected() -> bool:
    """Without a terminal, sshd sends no signal when the connection closes. It only closes its end of stdout."""
    poller = select.poll()
    poller.register(sys.stdout, select.POLLERR | select.POLLHUP)
    return bool(poller.poll(0))
