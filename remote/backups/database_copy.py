"""
Copies the database file of a member whose etcd gives no snapshot, although it may be running.

bbolt writes a transaction to free pages, and commits it by rewriting one of the two meta pages at the start of the file.
Pages that are in use are reused only after a later commit, so a copy is consistent if the meta pages have not changed.
"""

import os
import shutil
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, Iterator

from cluster.disk_space import SPARE_MIB
from cluster.quota import MIB
from errors import Refusal
from host import clock
from host.files import free_mib
from host.paths import DATABASE, SCRATCH
from host.scratch import scratch_directory

# Covers both meta pages with any page size up to 64 KiB.
META_BYTES = 2 << 16
ATTEMPTS = 5


class TornCopyError(Refusal):
    """cli/commands/backup.ts looks for this code, and adds the commands that stop etcd and copy the file."""


def copy_database(target: BinaryIO) -> None:
    """Raises `TornCopyError` if what was written to `target` may be torn."""
    with DATABASE.open("rb") as database:
        meta = database.read(META_BYTES)
        target.write(meta)
        shutil.copyfileobj(database, target, MIB)
        if os.pread(database.fileno(), META_BYTES, 0) != meta:
            what = "etcd gave no snapshot, and wrote to its database file during the copy, so the copy was discarded"
            raise TornCopyError("DATABASE_CHANGING", what)


def has_room_for_local_copy() -> bool:
    return free_mib(SCRATCH) >= DATABASE.stat().st_size // MIB + SPARE_MIB


@contextmanager
def local_copy() -> Iterator[Path]:
    """Yields a consistent copy on the boot disk. An etcd that keeps crashing commits at every start, so this retries."""
    with scratch_directory("database") as scratch:
        file = Path(scratch) / "copy.db"
        for attempts_left in reversed(range(ATTEMPTS)):
            try:
                with file.open("wb") as target:
                    copy_database(target)
                break
            except TornCopyError:
                if not attempts_left:
                    raise
                clock.sleep(1)
        yield file
