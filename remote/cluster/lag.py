"""Measures how far this controller's member is behind the cluster, in raft entries, and helps it to catch up."""

from contextlib import suppress
from typing import Callable

from cluster.etcd import Status, accepts_tcp, alarms, ask_all, status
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


def advance_log(declared: Declared) -> None:
    """
    Has the other members commit a raft entry, which this member may be waiting for in a cluster without writes.

    After a snapshot from the leader, etcd updates its applied index only with the next entry. Until then it reports a
    backlog and, from 3.6 on, does not finish starting if that backlog is more than 5000 entries.
    """
    # Listing the alarms goes through raft, but changes nothing, and works with a full database.
    with suppress(Unanswered):
        ask_all(lambda endpoint: alarms(endpoint) if accepts_tcp(endpoint) else [], declared.others)


def while_log_advances(declared: Declared, condition: Callable[[], bool]) -> Callable[[], bool]:
    """Wraps a condition on this member for `wait_until`, and advances the log each time that it is false."""

    def check() -> bool:
        is_met = or_default(condition, default=False)
        if not is_met:
            advance_log(declared)
        return is_met

    return check
