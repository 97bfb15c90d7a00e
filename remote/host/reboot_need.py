"""Whether this VM needs a reboot, and since when."""

import os
from typing import Optional

from host import clock
from host.files import clear, put_file
from host.paths import DEBIAN_KERNEL, REBOOT_REQUIRED, RUN_DIR, UBUNTU_KERNEL

# Marks a reboot in progress. The file does not survive the reboot.
BEGUN = RUN_DIR / "reboot-begun"
# When a report first found that a reboot was due. Each new kernel renews the system's own marks, so their times would not
# do. It uses the monotonic clock, which cannot jump, and does not survive the reboot either.
DUE_SINCE = RUN_DIR / "reboot-due-since"


def reasons_to_reboot() -> list[str]:
    """Returns an empty list if the VM needs no reboot."""
    running = os.uname().release
    links = [link for link in (DEBIAN_KERNEL, UBUNTU_KERNEL) if link.is_symlink()]
    kernels = [os.readlink(link).rpartition("vmlinuz-")[2] for link in links]
    reasons = [f"kernel {kernel} is installed, but {running} is running" for kernel in kernels if kernel != running]
    if REBOOT_REQUIRED.exists():
        reasons.append("updated packages ask for it")
    if BEGUN.exists():
        reasons.append("a reboot has begun, but has not happened yet")
    return reasons


def record_reboot_need() -> None:
    if not reasons_to_reboot():
        clear(DUE_SINCE)
    elif not DUE_SINCE.exists():
        put_file(DUE_SINCE, str(clock.monotonic()))


def seconds_reboot_due() -> Optional[int]:
    """Returns None unless a report has found that a reboot is due."""
    return int(clock.monotonic() - float(DUE_SINCE.read_text())) if DUE_SINCE.exists() else None
