"""One round of health checks, and what it says about the leader."""

from typing import Mapping, NamedTuple, Optional, Sequence

from cluster.etcd import Member, Status


class Health(NamedTuple):
    voters: Sequence[Member] = ()
    # The voters that could not get an answer from a quorum.
    unhealthy: Sequence[Member] = ()
    # What each voter said about itself when the checks began, if it answered. That needs no quorum.
    statuses: Mapping[Member, Status] = {}

    @property
    def leader(self) -> Optional[Member]:
        """The member that a majority of the voters names as the leader."""
        named = [status.get("Leader") for status in self.statuses.values()]
        return next((voter for voter in self.voters if named.count(voter.id) > len(self.voters) // 2), None)

    @property
    def may_be_stalled(self) -> bool:
        """
        Whether an unhealthy member still answers, and names the same leader as the others. Older releases of etcd drop
        a read that arrives during a change of leader, and that member answers no other read until it has timed out
        (etcd issues 9566 and 14027).
        """
        leader = self.leader
        named = [self.statuses[member].get("Leader") for member in self.unhealthy if member in self.statuses]
        return leader is not None and leader.id in named
