"""
Chooses the leader's successor before a rolling change stops the leader.

Left to itself, a leader that stops hands over to the peer that has been connected the longest. In a rolling change that
is the next member to stop, so every member would cause an election, and each election drops the requests in flight. The
member before the leader has usually had its turn, so the leadership moves once. It moves twice if the first member
leads, because its successor is the last one.
"""

from contextlib import suppress
from typing import Optional

from cluster.etcd import Member, ask_all, change, running_version
from cluster.health import Health
from cluster.lag import MAX_LAG, backlog_in
from cluster.live_cluster import LiveCluster
from cluster.stop_rule import Stop, Verdict, may_stop
from cluster.versions import series_of
from errors import Unknown
from host.log import log
from inputs import Declared


def may_stop_after_handover(cluster: LiveCluster, stop: Stop) -> Verdict:
    """Like `may_stop`, but moves the leadership away from the member first. The lock is held in between."""
    verdict = may_stop(cluster, stop)
    leader = cluster.last_health.leader
    if verdict.answer != "yes" or not leader or leader.peer_url != stop.peer_url:
        return verdict
    # The stop is safe without the transfer, so a failure only costs an election.
    with suppress(Unknown):
        hand_over(cluster.declared, leader, cluster.last_health)
    # Whether or not the leadership has moved, time has passed, so the first answer is out of date.
    return may_stop(cluster, stop)


def hand_over(declared: Declared, leader: Member, health: Health) -> None:
    """Does nothing during a change of minor version, when the leader's version matters: docs/develop/etcd-minors.md."""
    successor = successor_of(leader, declared, health)
    if not successor:
        return
    versions = ask_all(running_version, [leader.client_url, successor.client_url]).values()
    if all(series_of(version) == series_of(declared.version) for version in versions):
        log(f"transferring the leadership from {leader.label} to {successor.label}")
        change("move-leader", f"{successor.id:x}", at=leader.client_url)


def successor_of(leader: Member, declared: Declared, health: Health) -> Optional[Member]:
    """Returns the nearest declared voter before the leader that is healthy and has caught up, wrapping round."""
    candidates = {
        member.peer_url: member
        for member, status in health.statuses.items()
        if member not in health.unhealthy and backlog_in(status) < MAX_LAG
    }
    urls = list(declared.peer_urls.values())
    place = urls.index(leader.peer_url)
    return next((candidates[url] for url in reversed(urls[place + 1 :] + urls[:place]) if url in candidates), None)
