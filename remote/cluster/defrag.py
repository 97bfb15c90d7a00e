"""
Defragments this controller's member under the stop rule.

The member is stopped for it. An online defragmentation leaves the member's connections open and unanswered, and API
servers do not fail over from such a member (kubernetes/kubernetes#93280). Releases before 3.4.38, 3.5.23 and 3.6.5 can
also damage their data if they defragment online while they catch up.
"""

from typing import NamedTuple, Protocol

from cluster.disk_space import SPARE_MIB
from cluster.quota import MIB
from cluster.stop_rule import LOCK_NOT_RELEASED, Cluster, Stop, Verdict, may_stop
from errors import Refusal


class Usage(NamedTuple):
    """The size of the database file, and how much of it holds data, in bytes."""

    size: int
    in_use: int


class OwnMember(Protocol):
    """What a defragmentation needs from the member on this controller."""

    def is_serving(self) -> bool:
        """True if it is healthy and has caught up."""

    def usage(self) -> Usage:
        """Raises `Unanswered` if the member does not answer."""

    def free_disk_mib(self) -> int:
        """The free space on the data disk."""

    def defragment_offline(self) -> bool:
        """Stops etcd, rewrites its database, and starts etcd again whether or not that succeeded."""

    def wait_until_serving(self) -> bool:
        """Returns False if it gives up."""


def defragment(cluster: Cluster, member: OwnMember, stop: Stop) -> Verdict:
    """Returns the stop rule's verdict. Unless that is yes, nothing was changed."""
    # The stop rule lets a member that is down stop, but this would start one that somebody has stopped on purpose.
    if not member.is_serving():
        return Verdict("no", (Refusal("SELF_UNHEALTHY", "this member is not healthy"),))
    need, free = member.usage().in_use // MIB + SPARE_MIB, member.free_disk_mib()
    if free < need:
        what = f"the data disk has {free} MiB free, and a copy of the database needs {need} MiB"
        return Verdict("no", (Refusal("DATA_DISK_FULL", what, "free some space, or raise dataDiskSizeGb"),))
    verdict = may_stop(cluster, stop)
    if verdict.answer != "yes":
        return verdict
    try:
        has_succeeded = member.defragment_offline()
        if not member.wait_until_serving():
            raise Refusal(
                "SELF_UNHEALTHY", "the member is not healthy after its restart", "see docs/operate/member-down.md"
            )
    finally:
        is_released = cluster.unlock(stop.holder)
    if not has_succeeded:
        what = "the defragmentation failed, and the member is serving its old database again"
        raise Refusal("COMMAND_FAILED", what, "see 'journalctl -u etcd-defrag' on the controller")
    return verdict if is_released else Verdict("yes", warning=LOCK_NOT_RELEASED)
