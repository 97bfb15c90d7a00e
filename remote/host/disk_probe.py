"""
Finds out whether the data disk answers, before anything else touches it.

A process that waits for a stalled disk is stuck in the kernel, where no time limit and no signal can end it. So each
probe runs in a process of its own, which the caller leaves behind.
"""

import errno
import fcntl
import mmap
import os
import select
import signal
from typing import Callable, Literal, NamedTuple, Optional

from errors import Interrupted, or_null
from host.data_presence import DATA_DEVICE
from host.disk import is_mounted
from host.paths import DATA_DIR, RUN_DIR

# etcd's own requests time out after about this long.
LIMIT_S = 5
BLOCK_BYTES = 4096


class DiskState(NamedTuple):
    """`stall` is what gets no answer. A frozen file system still answers reads."""

    stall: Optional[Literal["reads", "writes"]] = None
    is_read_only: Optional[bool] = None


def probe_data_disk() -> DiskState:
    """A probe that could not be made says nothing about the disk."""
    return or_null(run_probes) or DiskState()


def run_probes() -> DiskState:
    if error_of(read_device) is None:
        return DiskState(stall="reads")
    error = error_of(create_file) if is_mounted() else 0
    return DiskState(stall="writes") if error is None else DiskState(is_read_only=error == errno.EROFS)


def read_device() -> None:
    """Bypasses the page cache, which would answer for a dead disk. That needs an aligned buffer."""
    os.readv(os.open(DATA_DEVICE, os.O_RDONLY | os.O_DIRECT), [mmap.mmap(-1, BLOCK_BYTES)])


def create_file() -> None:
    """The file has no name, so it leaves nothing behind."""
    os.close(os.open(DATA_DIR, os.O_TMPFILE | os.O_WRONLY, 0o600))


def error_of(probe: Callable[[], None]) -> Optional[int]:
    """Returns the probe's errno, 0 if it has succeeded, or None if it has not finished in time."""
    reader, writer = os.pipe()
    with open(reader, "rb", buffering=0) as pipe:
        child = os.fork()
        if child == 0:
            try:
                os.write(writer, bytes([run_detached(probe)]))
            finally:
                os._exit(0)
        os.close(writer)
        if not select.select([pipe], [], [], LIMIT_S)[0]:
            return None
        answer = pipe.read(1)
    os.waitpid(child, 0)
    if not answer:
        raise Interrupted("the probe of the data disk has failed")
    return answer[0]


def run_detached(probe: Callable[[], None]) -> int:
    # An SSH session stays open for as long as any process has its streams.
    os.closerange(0, 3)
    # Stuck probes must not pile up. Later ones wait for the first one's lock instead, where this alarm can end them.
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.setitimer(signal.ITIMER_REAL, 2 * LIMIT_S)
    RUN_DIR.mkdir(parents=True, exist_ok=True)
    fcntl.flock(os.open(RUN_DIR / f"probe-{probe.__name__}", os.O_RDWR | os.O_CREAT, 0o600), fcntl.LOCK_EX)
    try:
        probe()
    except OSError as error:
        return error.errno or errno.EIO
    return 0
