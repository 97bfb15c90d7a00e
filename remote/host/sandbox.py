"""
Runs programs that must not affect the member on this controller. They stay in the caller's process group, so that
backups/throttle.py can pause them. A systemd service would escape that.
"""

import ctypes
import os
import pwd
import re
import resource
import subprocess
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator, Mapping, Optional, Sequence

from host.paths import PROCESSES
from host.process import run_or_refuse

# From <sched.h>.
CLONE_NEWNET = 0x40000000
# Neither Debian, systemd nor OS Login assigns these IDs. `nobody` is shared with other services, and `etcd` could write
# to the member's data.
UNASSIGNED_IDS = range(65520, 65534)
# Each program may use this fraction of the memory that is available when the sandbox is created.
MEMORY_SHARE = 1 / 3


def be_killed_first() -> None:
    """If the VM runs out of memory, the kernel kills this process and its children before any other."""
    (PROCESSES / "self/oom_score_adj").write_text("1000")


class Sandbox:
    """Creating one takes this process off the network for good, and gives `directory` to a user without an account."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.user = min(set(UNASSIGNED_IDS) - {account.pw_uid for account in pwd.getpwall()})
        self.memory_limit_bytes = int(available_memory_bytes() * MEMORY_SHARE)
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "a private network could not be created")
        run_or_refuse("ip", "link", "set", "lo", "up")
        # The directory itself comes last, so that the user cannot swap a file for a link meanwhile.
        for path in [*directory.rglob("*"), directory]:
            os.chown(path, self.user, self.user, follow_symlinks=False)

    @contextmanager
    def running(
        self, command: Sequence[str], variables: Mapping[str, str], stdin: int, stdout: Optional[int], stderr: int
    ) -> Iterator["subprocess.Popen[bytes]"]:
        """Starts a program, and kills it afterwards. It inherits no variables, because those could set etcd's flags."""
        limit = self.memory_limit_bytes
        with subprocess.Popen(
            command,
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            cwd=self.directory,
            # GOMEMLIMIT makes Go collect its garbage before it reaches the limit.
            env={"PATH": os.defpath, "GOMEMLIMIT": str(limit // 2), **variables},
            user=self.user,
            group=self.user,
            extra_groups=[],
            # This limit leaves out the mapped database file, whose pages the kernel can reclaim.
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (limit, limit)),
        ) as process:
            try:
                yield process
            finally:
                process.kill()


def available_memory_bytes() -> int:
    return 1024 * int(re.findall(r"^MemAvailable: +(\d+)", (PROCESSES / "meminfo").read_text(), re.M)[0])
