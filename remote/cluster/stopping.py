"""How a phase that stops this controller's own member applies the stop rule."""

from contextlib import contextmanager
from typing import Iterator

from cluster.blockers import refuse_on
from cluster.handover import may_stop_after_handover
from cluster.live_cluster import LiveCluster
from cluster.stop_lock import TTL_S
from cluster.stop_rule import LOCK_NOT_RELEASED, Stop
from host import clock
from host.log import log
from host.warn import warn
from inputs import Declared

# Long enough to wait out the lock of a run that was killed, with time to spare for one more stop.
WAIT_S = 2 * TTL_S + 60


def own_stop(declared: Declared, relieves_nospace: bool) -> Stop:
    """
    Phases on one controller never overlap, so they can all use one holder. components/rollout/controllerSteps.ts adds the ID of
    its run to it, which lets the restart after a VM change go ahead under the lock of that change.
    """
    return Stop(declared.own_peer_url, f"pulumi-up/{declared.name}", relieves_nospace=relieves_nospace)


def require_permission(declared: Declared, cluster: LiveCluster, stop: Stop, wait_s: float) -> None:
    """Returns once the member may stop, and ends the phase if it may not."""
    deadline = clock.monotonic() + wait_s
    verdict = may_stop_after_handover(cluster, stop)
    if verdict.answer == "wait" and wait_s:
        log(f"waiting: {verdict.reasons[0]}")
    while verdict.answer == "wait" and clock.monotonic() < deadline:
        clock.sleep(1)
        verdict = may_stop_after_handover(cluster, stop)
    refuse_on(declared, verdict.reasons)
    if verdict.warning:
        warn(verdict.warning)


@contextmanager
def permission_to_stop(declared: Declared, stop: Stop) -> Iterator[None]:
    """Holds the lock while the block stops the member and waits for it to be healthy again."""
    cluster = LiveCluster(declared)
    require_permission(declared, cluster, stop, WAIT_S)
    try:
        yield
    finally:
        if not cluster.unlock(stop.holder):
            warn(LOCK_NOT_RELEASED)
