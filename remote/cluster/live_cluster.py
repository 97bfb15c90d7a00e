"""The running cluster as the stop rule sees it from this controller."""

from contextlib import suppress
from typing import Iterable, Mapping, Optional, Sequence

from cluster import stop_lock
from cluster.blockers import alarm_lines, peer_url_blockers
from cluster.connections import active_peers
from cluster.etcd import Member, accepts_tcp, ask_all, known_members
from cluster.health import Health, check_health
from errors import Refusal, Unanswered, or_default
from host.systemd import is_awaiting_restart, is_defragmenting, is_down
from inputs import Declared


class LiveCluster:
    """Implements `stop_rule.Cluster`. The declared addresses only say where to start asking."""

    def __init__(self, declared: Declared) -> None:
        self.declared = declared
        # The member that answered the last request for the lock.
        self.lock_endpoint: Optional[str] = None
        # The handover reads the leader from here, so that a follower's stop needs no question after the health checks.
        self.last_health = Health()

    def is_stopped(self, peer_url: str) -> bool:
        is_own = peer_url == self.declared.own_peer_url
        return is_own and (is_down() or is_awaiting_restart()) and not is_defragmenting()

    def members(self) -> Sequence[Member]:
        return known_members(self.declared.endpoints)

    def address_conflicts(self, members: Sequence[Member]) -> Iterable[Refusal]:
        return peer_url_blockers(self.declared, members)

    def health(self, voters: Sequence[Member]) -> Health:
        self.last_health = check_health(voters)
        return self.last_health

    def active_peers(self, members: Sequence[Member]) -> Mapping[Member, Mapping[int, bool]]:
        def ask(endpoint: str) -> dict[int, bool]:
            return or_default(lambda: active_peers(endpoint), default={})

        peers = ask_all(ask, (member.client_url for member in members))
        # A healthy member has at least one peer, so an empty answer says nothing: the metric may have been renamed.
        return {member: peers[member.client_url] for member in members if peers[member.client_url]}

    def alarms(self) -> Sequence[str]:
        return alarm_lines(self.declared)

    def lock(self, holder: str) -> str:
        for endpoint in filter(accepts_tcp, self.declared.endpoints):
            with suppress(Unanswered):
                current = stop_lock.take(holder, endpoint)
                self.lock_endpoint = endpoint
                return current
        raise Unanswered(f"no member answered a request for the lock {stop_lock.KEY}")

    def unlock(self, holder: str) -> bool:
        if not self.lock_endpoint:
            return True
        others = [endpoint for endpoint in self.declared.endpoints if endpoint != self.lock_endpoint]
        return release_lock(holder, [self.lock_endpoint, *others])


def release_lock(holder: str, endpoints: Iterable[str]) -> bool:
    """Tries each member in turn, because one may be down or stalled."""
    return any(stop_lock.release(holder, endpoint) for endpoint in filter(accepts_tcp, endpoints))
