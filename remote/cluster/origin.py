"""
Records where the cluster's data came from: it started empty, or it was restored. Each backup takes that record to the
bucket as a marker, so that `restore latest` can tell that a cluster has started over, even after it was destroyed. See
cli/restore/startedOver.ts.

A member that joins has no record, because replacing a disk does not make the cluster a new one.
"""

from pathlib import Path
from typing import Literal

from host.clock import stamp
from host.files import sync, write_file
from host.paths import DISK_MOUNT
from host.storage import ATTEMPTS, upload

# Holds `started-empty-TIME` or `restored-TIME`.
ORIGIN = DISK_MOUNT / "origin"
# The folder sorts after every backup, because `init` judges a bucket by its first object.
FOLDER = "origins"


def record_origin(kind: Literal["started-empty", "restored"]) -> None:
    write_file(ORIGIN, f"{kind}-{stamp()}")
    sync(DISK_MOUNT)


def upload_with_marker(file: Path, address: str, attempts: int = ATTEMPTS) -> None:
    """
    Uploads the marker first, so that no backup is ever in the bucket without it. Each backup gets a marker of its own,
    because the VM can neither overwrite an object nor see whether the lifecycle rule has deleted it.
    """
    if ORIGIN.exists():
        bucket, _, name = address.rpartition("/")
        upload(ORIGIN, f"{bucket}/{FOLDER}/{name.removesuffix('.db')}.{ORIGIN.read_text()}", attempts)
    upload(file, address, attempts)
