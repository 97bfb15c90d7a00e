"""Whether the data disk holds a member's data. An empty mount point says nothing about a disk that is not mounted."""

from typing import Optional

from host.disk import is_mounted
from host.files import has_wal
from host.paths import DISKS
from host.process import run

# core/controller/layout.ts attaches the disk under this name.
DATA_DEVICE = DISKS / "google-etcd-data"


def has_data() -> Optional[bool]:
    """Returns None if the disk is not mounted, unless it is a new disk that has not been formatted yet."""
    if is_mounted():
        return has_wal()
    is_blank = DATA_DEVICE.is_block_device() and run("cmp", "--bytes=2048", str(DATA_DEVICE), "/dev/zero").status == 0
    return False if is_blank else None
