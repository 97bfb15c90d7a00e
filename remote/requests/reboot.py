"""Reboots this controller's VM, if the stop rule allows it."""

import os

import answers
from cluster.live_cluster import LiveCluster
from cluster.stop_rule import Stop, Verdict, may_stop
from host.log import log
from host.paths import DEBIAN_KERNEL, REBOOT_REQUIRED, RUN_DIR, UBUNTU_KERNEL
from host.systemd import schedule_reboot
from inputs import Reboot
from requests.rollout import as_answer

# Marks a reboot in progress. The file does not survive the reboot.
BEGUN = RUN_DIR / "reboot-begun"


def reboot(declared: Reboot) -> answers.Verdict:
    """The caller waits if another tool holds the lock, and releases the lock when the member is healthy again."""
    if not reasons_to_reboot():
        log("another run has already restarted the VM")
        return as_answer(Verdict("yes"))
    verdict = may_stop(LiveCluster(declared), Stop(declared.own_peer_url, declared.holder, is_maintenance=True))
    if verdict.answer == "yes":
        log("restarting the VM; if its member is the leader, it transfers the leadership first")
        BEGUN.touch()
        schedule_reboot()
    return as_answer(verdict)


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
