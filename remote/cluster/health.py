"""
Tells a member that is down from one whose reads have only stalled.

Older releases of etcd drop a read that arrives during a change of leader, and that member answers no other read until
the dropped one has timed out (etcd issues 9566 and 14027). It fails its health check, although it votes and writes.
"""

from typing import Iterable, Mapping, NamedTuple, Optional, Sequence

from cluster.etcd import LOCAL, Member, Status, ask_all, ask_both, is_healthy, status
from errors import or_default
from host.clock import wait_until
from host.config import election_timeout_s


class Health(NamedTuple):
    """One round of health checks."""

    voters: Sequence[Member] = ()
    # The voters that could not get an answer from a quorum.
    unhealthy: Sequence[Member] = ()
    # What each voter says about itself, if it answers. That needs no quorum.
    statuses: Mapping[Member, Status] = {}

    @property
    def leader(self) -> Optional[Member]:
        """The member that a majority of the voters names as the leader."""
        named = [fields.get("Leader") for fields in self.statuses.values()]
        return next((voter for voter in self.voters if named.count(voter.id) > len(self.voters) // 2), None)

    @property
    def may_be_stalled(self) -> bool:
        """Whether an unhealthy member still answers, and names the same leader as the others."""
        leader = self.leader
        named = [self.statuses[member].get("Leader") for member in self.unhealthy if member in self.statuses]
        return leader is not None and leader.id in named


def longest_stall_s() -> float:
    """A stall ends when the dropped read times out, so this is etcd's request timeout."""
    return 5 + 2 * election_timeout_s()


def check_health(voters: Sequence[Member]) -> Health:
    members = {voter.client_url: voter for voter in voters}
    statuses, failed = statuses_and_failures(list(members))
    return Health(voters, [members[url] for url in failed], {members[url]: statuses[url] for url in statuses})


def is_healthy_despite_stall(at: str = LOCAL) -> bool:
    """Like `is_healthy`, but waits for a member that answers and has a leader. The stop rule does its own waiting."""
    statuses, failed = statuses_and_failures([at])
    if not failed:
        return True
    has_leader = at in statuses and bool(statuses[at].get("Leader"))
    return has_leader and wait_until(longest_stall_s(), f"{at} answers reads again", lambda: is_healthy(at))


def statuses_and_failures(endpoints: Sequence[str]) -> tuple[dict[str, Status], list[str]]:
    """
    Returns the status of each member that answers, and the endpoints that fail their health check. It asks both
    questions at once, so that a stopped or frozen member costs only one timeout.
    """
    statuses, are_healthy = ask_both(lambda: statuses_of(endpoints), lambda: ask_all(is_healthy, endpoints))
    failed = [endpoint for endpoint in endpoints if not are_healthy[endpoint]]
    if any(endpoint in statuses for endpoint in failed):
        # During the election that dropped the read, the members may have named no leader, or different ones.
        statuses = statuses_of(statuses)
    return statuses, failed


def statuses_of(endpoints: Iterable[str]) -> dict[str, Status]:
    def ask(endpoint: str) -> Status:
        return or_default(lambda: status(endpoint), default=Status())

    return {endpoint: fields for endpoint, fields in ask_all(ask, endpoints).items() if fields}
