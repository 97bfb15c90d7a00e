"""Atomic file operations, disk usage, and the lock that lets only one phase run at a time."""

import fcntl
import grp
import os
import pwd
import shutil
from pathlib import Path
from typing import NamedTuple

from errors import Refusal, Unanswered
from host import clock
from host.paths import DATA_DIR, RUN_DIR
from host.process import output_of, run

LOCK = RUN_DIR / "lock"
# Shorter than every phase's timeout in core/controller/phases.ts, so that the phase can still report why it fails.
LOCK_TIMEOUT_S = 100


def take_lock() -> None:
    """
    An interrupted run's phase may still be running when the next one starts. The lock is held until this process exits.
    """
    RUN_DIR.mkdir(parents=True, exist_ok=True)
    # Only root may open the file, because anyone who can read it can hold the lock.
    lock = os.open(LOCK, os.O_RDWR | os.O_CREAT, 0o600)
    os.fchmod(lock, 0o600)
    end = clock.monotonic() + LOCK_TIMEOUT_S
    while True:
        try:
            return fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if clock.monotonic() >= end:
                what = f"another phase has held the node's lock for {LOCK_TIMEOUT_S} s; find it with 'fuser {LOCK}'"
                raise Refusal("NODE_BUSY", what) from None
            clock.sleep(0.5)


def clear(path: Path) -> None:
    """Removes a file, link or directory if it exists."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def sync(path: Path) -> None:
    """Flushes a file or directory to the disk."""
    handle = os.open(path, os.O_RDONLY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def write_file(path: Path, text: str, mode: int = 0o644) -> None:
    """Replaces the file atomically. Only root may be able to write to its directory."""
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(path.name + ".new")
    clear(new)
    new.write_text(text)
    new.chmod(mode)
    sync(new)
    new.replace(path)


def has_content(path: Path, text: str, mode: int) -> bool:
    return path.is_file() and path.read_bytes() == text.encode() and path.stat().st_mode & 0o7777 == mode


def put_file(path: Path, text: str, mode: int = 0o644) -> bool:
    """Writes the file only if its content or mode differs, and returns whether it did."""
    if has_content(path, text, mode):
        return False
    write_file(path, text, mode)
    return True


def switch_link(target: str, link: Path) -> None:
    """Replaces the link atomically."""
    if link.is_symlink() and os.readlink(link) == target:
        return
    new = link.with_name(link.name + ".new")
    clear(new)
    new.symlink_to(target)
    new.replace(link)


def free_mib(path: Path) -> int:
    """Returns the free space of the path's file system, or 0 if it has no free inodes."""
    space, *inodes = output_of("df", "--output=avail,iavail", "--block-size=1M", str(path)).splitlines()[-1].split()
    return 0 if inodes == ["0"] else int(space)


class DiskUse(NamedTuple):
    space_percent: int
    inodes_percent: int


def disk_use(path: Path) -> DiskUse:
    """Returns how full the path's file system is. df prints `-` for one that has no fixed number of inodes."""
    space, inodes = output_of("df", "--output=pcent,ipcent", str(path)).splitlines()[-1].replace("%", "").split()
    return DiskUse(int(space), 0 if inodes == "-" else int(inodes))


def has_wal() -> bool:
    """Raises if the disk cannot be read, so that it is never mistaken for an empty one."""
    try:
        return any(name.endswith(".wal") for name in os.listdir(DATA_DIR / "member/wal"))
    except FileNotFoundError:
        return False


def size_mib(path: Path) -> int:
    """Returns an estimate, because etcd may delete a file while it is being counted."""
    fields = run("du", "--block-size=1M", "--summarize", str(path)).output.split()
    return int(fields[0]) if fields else 0


def file_contains(text: str, file: Path) -> bool:
    """Splits on NUL with `grep -z`: split on newlines, one "line" of a database could need gigabytes of memory."""
    status = run("grep", "-qazF", text, str(file), timeout_s=3600).status
    if status > 1:
        raise Unanswered(f"{file} could not be read")
    return status == 0


def owner_of(path: Path) -> str:
    found = path.stat()
    return f"{pwd.getpwuid(found.st_uid).pw_name}:{grp.getgrgid(found.st_gid).gr_name}"


def access_to(path: Path) -> str:
    """Returns mode and owner, such as `0640 root:etcd`."""
    return f"{path.stat().st_mode & 0o7777:04o} {owner_of(path)}"
