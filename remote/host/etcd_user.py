"""The user that etcd runs as. Its numeric IDs depend on the image, but its files on the data disk outlive the VM."""

import os
import shutil
import stat
from contextlib import suppress

from host.paths import DISK_MOUNT
from host.process import run, run_or_refuse

# The directories that can hold a member's data. Snapshots belong to root, whose ID never changes.
MEMBER_DATA = ("data", "archive-*", "restored", "only-copy")


def create_etcd_user() -> None:
    """A custom image may already have the user, the group or both."""
    if run("getent", "group", "etcd").status != 0:
        run_or_refuse("groupadd", "--system", "etcd")
    if run("getent", "passwd", "etcd").status != 0:
        home = ("--no-create-home", "--home-dir", "/var/lib/etcd", "--shell", "/usr/sbin/nologin")
        run_or_refuse("useradd", "--system", "--gid", "etcd", *home, "etcd")


def give_data_to_etcd() -> None:
    """
    Gives this VM's etcd user the files of an earlier VM's. That includes the archives, because an aborted restore moves
    one back, and because the old ID may now belong to another service. In the data directory it includes root's
    files too, which a tool such as `sudo etcdutl defrag` leaves behind.

    Every file is checked on every run: after a killed run, the owner of a directory says nothing about its contents.
    """
    data = DISK_MOUNT / "data"
    shutil.chown(data, "etcd", "etcd")
    owner = data.stat()
    for top in (path for pattern in MEMBER_DATA for path in DISK_MOUNT.glob(pattern) if path.is_dir()):
        # etcd can write here. Unlike a walk by path, this cannot be led out of the directory by a link that appears meanwhile.
        for _, _, files, directory in os.fwalk(top):
            for name in (".", *files):
                change_owner(name, directory, owner.st_uid, owner.st_gid, includes_root=top == data)


def change_owner(name: str, directory: int, uid: int, gid: int, includes_root: bool) -> None:
    """A running etcd may delete a file at any time."""
    with suppress(FileNotFoundError):
        found = os.stat(name, dir_fd=directory, follow_symlinks=False)
        # A hard link could hand over a file that root keeps elsewhere on the disk.
        is_hard_link = found.st_nlink > 1 and not stat.S_ISDIR(found.st_mode)
        if found.st_uid == 0 and (is_hard_link or not includes_root):
            return
        if (found.st_uid, found.st_gid) != (uid, gid):
            os.chown(name, uid, gid, dir_fd=directory, follow_symlinks=False)
