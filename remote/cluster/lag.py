"""Measures how far this controller's member is behind the cluster, in raft entries."""

from contextlib import suppress

from cluster.etcd import Status, status
from errors import Unanswered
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
