"""
Limits the CPU and disk time of a backup, so that etcd's clients barely notice it.

systemd's IOSchedulingClass has no effect on Google's images, whose guest agent sets the I/O scheduler to `none`. A bandwidth
limit would have to know the disk's speed, and would not stop the backup from collecting a gigabyte in the page cache and
flushing it at once, with etcd's fsyncs waiting behind it. So the backup runs in short slices, its files are flushed after
each slice, and it then pauses in proportion to the time that both took.
"""

import os
import shutil
import signal
import time
from contextlib import suppress
from pathlib import Path
from typing import Callable

# A smaller database is backed up too quickly to disturb clients.
THROTTLE_FROM_MIB = 16
# A slice must be shorter than a normal write to etcd, or the writes that overlap it become the slow ones.
SLICE_S = 0.002
# The backup gets one part in PAUSE_RATIO + 1 of the time.
PAUSE_RATIO = 3
# A huge database on a slow disk finishes at full speed rather than run into the unit's timeout.
MAX_THROTTLE_S = 25 * 60
UNTHROTTLED_POLL_S = 0.1


def continue_throttled(directory: Path, is_cancelled: Callable[[], bool] = lambda: False) -> None:
    """
    Forks, and returns only in the child, which is throttled together with every program it starts. The parent flushes the
    files below `directory`, and exits with the child's status.

    When the child has exited or the work is cancelled, the parent kills what is left of those programs, and removes the
    directory. A child that was killed could do neither.
    """
    child = os.fork()
    # Both processes set the group, because either may run first.
    os.setpgid(child, child)
    if child == 0:
        return
    try:
        throttle(child, directory, is_cancelled)
    finally:
        os.killpg(child, signal.SIGKILL)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    shutil.rmtree(directory, ignore_errors=True)
    os._exit(code if code >= 0 else 128 - code)


def throttle(child: int, directory: Path, is_cancelled: Callable[[], bool]) -> None:
    """Leaves the child unreaped, so that its process group exists for as long as it is signalled."""
    end = time.monotonic() + MAX_THROTTLE_S
    flushed: dict[str, int] = {}
    while not is_cancelled() and not os.waitid(os.P_PID, child, os.WEXITED | os.WNOHANG | os.WNOWAIT):
        if time.monotonic() >= end:
            time.sleep(UNTHROTTLED_POLL_S)
            continue
        time.sleep(SLICE_S)
        os.killpg(child, signal.SIGSTOP)
        began = time.monotonic()
        flush_grown_files(directory, flushed)
        time.sleep(PAUSE_RATIO * (SLICE_S + time.monotonic() - began))
        os.killpg(child, signal.SIGCONT)


def flush_grown_files(directory: Path, flushed: dict[str, int]) -> None:
    """`flushed` holds each file's size at its last flush."""
    for folder, _, names in os.walk(directory):
        for path in (os.path.join(folder, name) for name in names):
            # The file may have been renamed. If the disk is full, the process that writes the file reports it.
            with suppress(OSError):
                size = os.stat(path).st_size
                if size != flushed.get(path):
                    flushed[path] = size
                    with open(path, "rb", buffering=0) as file:
                        os.fdatasync(file.fileno())
