"""Measures how far this controller's member is behind the cluster, in raft entries, and helps it to catch up."""

from contextlib import suppress
from typing import Callable

from cluster.etcd import Status, accepts_tcp, alarms, status
from errors import Unanswered, or_default
from host.clock import Progress
from inputs import Declared

# A member has caught up once it is fewer than this many entries behind.
MAX_LAG = 1000


def entries_to_apply() -> int:
    """Returns how many committed entries this member has not applied yet."""
    return backlog_in(status())


def backlog_in(fields: Status) -> int:
    return fields["RaftIndex"] - fields["RaftAppliedIndex"]


def entries_behind(declared: Declared) -> int:
    """
    Returns how many entries this learner is behind the others. Raises if it has applied none, because older etcd
    versions would promote a learner that never started.
    """
    applied = status()["RaftAppliedIndex"]
    if applied == 0:
        raise Unanswered("the learner has not started")
    indexes = []
    for endpoint in declared.others:
        with suppress(Unanswered):
            indexes.append(status(endpoint)["RaftIndex"])
    if not indexes:
        raise Unanswered("no other member reported its raft index")
    return max(indexes) - applied


def progress_from_backlog(entries: int) -> Progress:
    """
    `wait_until` needs a number that only rises. A join reports MiB received and then entries left, so the entries count
    down from 2^60.
    """
    return Progress((1 << 60) - entries, f"{entries} entries to go")


def while_log_advances(declared: Declared, condition: Callable[[], bool]) -> Callable[[], bool]:
    """
    Wraps a condition on this starting member, so that the others commit a raft entry each time that it is false.

    After a snapshot from the leader, etcd updates its applied index only with the next entry. From 3.6 on, it does not
    finish starting while that index is more than 5000 behind, so it would wait forever in a cluster without writes.
    """

    def check() -> bool:
        if or_default(condition, default=False):
            return True
        for endpoint in filter(accepts_tcp, declared.others):
            with suppress(Unanswered):
                # Listing the alarms goes through raft, but changes nothing, and works with a full database.
                alarms(endpoint)
                break
        return False

    return check
