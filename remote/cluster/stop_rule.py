"""
The one rule that decides whether a member may stop. Restarts, VM changes and `reboot` all call `may_stop` immediately
before they stop a member, and its answer is never cached. components/rollout/rollout.ts changes the VMs one at a time.

Three repairs stop members without asking, because the cluster cannot become healthy until they are done. Each needs
evidence of its own:

- a restore, once etcd is stopped on every controller (restore.py);
- replacing the CAs, once all of them have expired (certificates.py);
- rolling back an upgrade that has broken members (undo_upgrade.py).
"""

import math
from dataclasses import dataclass
from itertools import combinations
from typing import Callable, Iterable, Iterator, Literal, Mapping, Protocol, Sequence

from cluster.etcd import Member
from cluster.health import Health, longest_stall_s
from errors import NoMemberList, Refusal, Unanswered
from host import clock

# How long a member that has just restarted may take to reconnect to its peers.
RECONNECT_S = 10
# client/stopLock.ts has the same warning.
LOCK_NOT_RELEASED = (
    "the stop lock could not be released, so no other member can be stopped until it expires in two minutes"
)


@dataclass(frozen=True)
class Stop:
    """A request to stop the member with this peer URL."""

    peer_url: str
    # Names the tool and the member in the lock. The stop also goes ahead under a lock named `HOLDER/ANYTHING`.
    holder: str
    # The member's data disk is deleted, so it matters that the others have the data even if this member is down.
    deletes_data: bool = False
    # The change gives the database more room, so a NOSPACE alarm must not block it.
    relieves_nospace: bool = False
    # A reboot or a defragmentation. These are refused while etcd lists only two members. `pulumi up` is not, because
    # it may have to restart one of the two before it can finish adding or removing a member.
    is_maintenance: bool = False


@dataclass(frozen=True)
class Verdict:
    """`wait` means that another tool holds the lock."""

    answer: Literal["yes", "wait", "no"]
    reasons: tuple[Refusal, ...] = ()
    # Set if the answer is yes, but the lock could not be taken or released.
    warning: str = ""


class LockUnavailable(Exception):
    """etcd answers, but does not allow the write: the database is full, or the member's user lacks the permission."""


class ReadsStalled(Exception):
    """A member has failed its health check, but may only be waiting for a read that a change of leader has dropped."""


class Cluster(Protocol):
    """What the rule needs from etcd. A method that gets no answer raises `Unanswered` or `NoMemberList`."""

    def is_stopped(self, peer_url: str) -> bool:
        """
        True only if systemd on this very controller says so, and no defragmentation is about to start it again. From
        elsewhere, a partition looks the same.
        """

    def members(self) -> Sequence[Member]:
        """The member list that all reachable members agree on."""

    def address_conflicts(self, members: Sequence[Member]) -> Iterable[Refusal]:
        """A reason for each member that etcd lists under another address than its controller has."""

    def health(self, voters: Sequence[Member]) -> Health:
        """Checks each of these members once."""

    def active_peers(self, members: Sequence[Member]) -> Mapping[Member, Mapping[int, bool]]:
        """For each member that answers: the IDs of the peers that it has ever reached, and whether it still does."""

    def alarms(self) -> Sequence[str]:
        """The lines of `etcdctl alarm list`."""

    def lock(self, holder: str) -> str:
        """Takes the lock if it is free or already this holder's, and returns who holds it afterwards."""

    def unlock(self, holder: str) -> bool:
        """Releases the lock if this holder has it. Returns False if the holder may still have it."""


def may_stop(cluster: Cluster, stop: Stop) -> Verdict:
    """After a yes, the caller holds the lock, and releases it once the member is healthy again."""
    # The lock comes first. Otherwise two tools could both see a healthy cluster, and then each stop a member. That goes
    # for a stopped member too: the tool that has stopped it may start it again, and turn to the next one.
    reasons, warning = [], ""
    try:
        holder = cluster.lock(stop.holder)
        if holder.startswith(f"{stop.holder}/"):
            # Renew it, because it may be about to expire.
            holder = cluster.lock(holder)
        if not f"{holder}/".startswith(f"{stop.holder}/"):
            return Verdict("wait", (Refusal("STOP_IN_PROGRESS", f"another run is stopping a member ({holder})"),))
    except LockUnavailable as error:
        warning = (
            f"continuing without the lock, so do not run another 'pulumi up', reboot or defrag meanwhile ({error})"
        )
    except Unanswered as error:
        reasons = [Refusal("NO_QUORUM", str(error))]
    # Without a quorum nobody can take the lock, and a stopped member may need this very change to start again.
    if not stop.deletes_data and cluster.is_stopped(stop.peer_url):
        return Verdict("yes", warning=warning)
    # The blockers name the member at fault, which is more useful than the lock's timeout.
    reasons = blockers(cluster, stop) or reasons
    if reasons:
        cluster.unlock(stop.holder)
        return Verdict("no", tuple(reasons))
    return Verdict("yes", warning=warning)


def blockers(cluster: Cluster, stop: Stop) -> list[Refusal]:
    """
    Gives disconnected peers and stalled reads a moment, and then checks everything again, so that no answer is out of
    date.
    """
    reconnect_deadline, stall_deadline = clock.monotonic() + RECONNECT_S, math.inf
    while True:
        try:
            reasons = list(current_blockers(cluster, stop, waits_for_reads=clock.monotonic() < stall_deadline))
        except ReadsStalled:
            stall_deadline = min(stall_deadline, clock.monotonic() + longest_stall_s())
        else:
            if [reason.code for reason in reasons] != ["PEERS_DISCONNECTED"] or clock.monotonic() >= reconnect_deadline:
                return reasons
        clock.sleep(1)


def current_blockers(cluster: Cluster, stop: Stop, waits_for_reads: bool) -> Iterator[Refusal]:
    """Why the member must not stop now. The members are those that etcd lists: the settings may have more, or fewer."""
    try:
        members = cluster.members()
    except NoMemberList as error:
        yield error.refusal
        return
    yield from cluster.address_conflicts(members)
    target = next((member for member in members if member.peer_url == stop.peer_url), None)
    others = [member for member in members if member != target]
    if not target or not others:
        # It is not part of the cluster, or no other member could stand in for it.
        return
    # These questions can take seconds, so they come before the health checks, which must be as fresh as possible.
    alarms = list(alarm_blockers(cluster.alarms, ignores_nospace=stop.relieves_nospace))
    paths = list(path_blockers(cluster, target, members))
    health = cluster.health([member for member in members if member.has_started and not member.is_learner])
    # This includes the target. If it were taken to be down, it could stop although another member really is down.
    if waits_for_reads and health.may_be_stalled:
        raise ReadsStalled
    unhealthy = health.unhealthy
    # A member that is down has no connections either, and is not reported twice.
    if all(member.has_started and member not in unhealthy for member in others):
        yield from paths
    if not stop.deletes_data and runs_without(target, members, unhealthy):
        return
    for member in others:
        if not member.has_started:
            what = f"{member.label} was added as a member, and its etcd has not started yet"
            fix = f"If it is not one of this stack's controllers, run 'npx --no etcd-on-gce etcdctl member remove {member.id:x}'"
            yield Refusal("JOIN_UNFINISHED", what, fix)
        elif member.is_learner:
            yield Refusal("JOIN_UNFINISHED", f"{member.label} is still joining")
        elif member in unhealthy:
            yield Refusal("MEMBER_UNHEALTHY", f"{member.client_url} is not healthy")
    # A join removes the lost member before it adds a learner. In between, the two remaining members pass every check
    # above, but stopping either would lose the quorum.
    if stop.is_maintenance and len(members) == 2:
        what = "etcd lists only two members, and the quorum needs both"
        yield Refusal("JOIN_UNFINISHED", what, "first let 'pulumi up' finish adding or removing a member")
    yield from alarms


def path_blockers(cluster: Cluster, target: Member, members: Sequence[Member]) -> Iterator[Refusal]:
    """
    Followers are healthy as long as they reach the leader. Without the target, one of the remaining members has to
    reach enough of the others to lead a quorum. A path that cannot be checked counts as working.
    """
    voters = [member for member in members if not member.is_learner]
    if target not in voters or len(voters) <= 2:
        return
    remaining = [member for member in voters if member != target]
    peers = cluster.active_peers(remaining)

    def is_cut(one: Member, other: Member) -> bool:
        """
        Raft's messages get through as long as either side can connect. But from 3.5 on, etcd counts a silent connection
        as active for minutes, so a side that has had no contact since its restart overrules the other.
        """
        views = [peers[a].get(b.id) for a, b in ((one, other), (other, one)) if a in peers]
        return None in views or (False in views and True not in views)

    cut = [pair for pair in combinations(remaining, 2) if is_cut(*pair)]
    most_votes = max(len(remaining) - sum(member in pair for pair in cut) for member in remaining)
    if most_votes <= len(voters) // 2:
        between = ", or between ".join(f"{one.peer_url} and {other.peer_url}" for one, other in cut)
        yield Refusal(
            "PEERS_DISCONNECTED",
            f"the other members would have no quorum, because there is no connection between {between}",
            "Open port 2380 between them, in their own firewalls and in the VPC: docs/operate/repairs.md#a-blocked-path",
        )


def alarm_blockers(list_alarms: Callable[[], Sequence[str]], ignores_nospace: bool) -> Iterator[Refusal]:
    """Yields a reason if an alarm is raised, or if no member reports its alarms."""
    try:
        lines = [line for line in list_alarms() if not (ignores_nospace and "alarm:NOSPACE" in line.split())]
    except Unanswered as error:
        yield Refusal("NO_QUORUM", str(error))
        return
    if lines:
        yield Refusal("ALARM_RAISED", f"an alarm is raised: {' '.join(lines)[:500]}", "see docs/operate/error-codes.md")


def runs_without(target: Member, members: Sequence[Member], unhealthy: Sequence[Member]) -> bool:
    """
    The target does not serve, and the others have a quorum without it. An unhealthy member that the quorum still needs
    does not count as down: its client port can fail while it keeps voting.
    """
    voters = [member for member in members if not member.is_learner]
    serving = [member for member in voters if member.has_started and member not in unhealthy]
    return target not in serving and len(serving) > len(voters) // 2
