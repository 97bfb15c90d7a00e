"""
How a controller without usable data becomes a member. Its old member is removed, its data is archived, and it is added
as a learner and promoted once it has caught up. Every step can be killed and run again.
"""

from typing import Optional, Sequence

from cluster.archives import new_archive
from cluster.blockers import MEMBER_DOWN_ADVICE, Blockers, agreed_or_refuse, alarm_blockers_except_nospace
from cluster.blockers import health_blockers, others_in, refuse_on, refuse_persistent_alarm
from cluster.disk_space import disk_space_blockers
from cluster.etcd import LOCAL, Member, ask_all, change, known_members, running_version, status
from cluster.lag import MAX_LAG, entries_behind, progress_from_backlog, while_log_advances
from cluster.member_list import healthy_other, own_member, remove_member
from cluster.quota import quota_blockers
from cluster.snapshot import save_snapshot
from cluster.versions import cannot_read_old_log, minor_of, series_of, version_blockers
from errors import Refusal, or_default
from host.client_port import closed_client_port
from host.clock import Progress, wait_until
from host.config import apply_declared, grant_permit, start_declared
from host.files import has_wal, size_mib, sync
from host.log import log
from host.paths import DATA_DIR, DISK_MOUNT
from host.systemd import is_down, show_journal, stop_etcd
from host.warn import warn
from inputs import Declared


def archive_data() -> None:
    stop_etcd(timeout_s=100)
    if (DATA_DIR / "member").exists():
        archive = new_archive()
        # DATA_DIR is a bind mount, and a rename cannot cross mounts, so use the path on the disk.
        (DISK_MOUNT / "data/member").rename(archive / "member")
        warn(
            f"moved its old data to {archive}, to rejoin with the other members' data. "
            "The archive may hold the only copy of some writes, and stays until you delete it"
        )
        # A power loss must not bring the old data back.
        sync(DISK_MOUNT / "data")


def initial_cluster_of(declared: Declared, members: Sequence[Member]) -> str:
    """
    Lists exactly the cluster's members, including this one, because a joining etcd compares their URLs. It uses the
    declared names, never the ones that members report, which could be hostile.
    """
    names = {url: name for name, url in declared.peer_urls.items()}
    return ",".join(
        f"{names.get(member.peer_url, f'member-{member.id:x}')}={url}"
        for member in members
        for url in member.peer_url.split(",")
    )


def is_interrupted_join(declared: Declared, member: Member) -> bool:
    """A declared controller's learner that never started. It has neither data nor a vote, so it can be reused or removed."""
    return member.is_learner and not member.has_started and member.peer_url in declared.peer_urls.values()


def learner_in_the_way(learner: Member) -> Refusal:
    """etcd accepts one learner at a time. No run starts one that is not declared, so waiting for it does not help."""
    remove = f"'npx --no etcd-on-gce etcdctl member remove {learner.id:x}'"
    if learner.has_started:
        what = f"{learner.label} is still joining; run 'pulumi up' again when it is a full member"
        fix = f"If it has lost its data too, or if this run removes it or replaces its data disk, first run {remove}"
    else:
        what = f"the learner {learner.label} has never started, and is not a declared controller; nothing was changed"
        fix = f"Only one member can join at a time, so remove it with {remove}, and run 'pulumi up' again"
    return Refusal("JOIN_UNFINISHED", what, fix)


def join_cluster(declared: Declared, members: Sequence[Member]) -> None:
    """`members` is empty if no other member answered."""
    if not members or not or_default(lambda: healthy_other(declared), default=""):
        refuse_persistent_alarm(declared)
        what = f"no data on {declared.name} and no healthy quorum to join, and a new empty cluster is never started"
        restore = "If it was the only member, restore a backup: 'npx --no etcd-on-gce status' says how"
        raise Refusal("NO_QUORUM", what, MEMBER_DOWN_ADVICE if declared.others else f"{restore}. {MEMBER_DOWN_ADVICE}")
    for other in others_in(members, declared):
        if other.is_learner and not is_interrupted_join(declared, other):
            raise learner_in_the_way(other)
    refuse_on(declared, version_blockers(declared))
    refuse_on(declared, join_version_blockers(declared))
    refuse_on(declared, quota_blockers(declared, healthy_other(declared)))
    own = own_member(declared, members)
    # A join archives the old data before it adds its learner, so one that is listed beside old data was added by hand.
    if own and is_interrupted_join(declared, own) and not has_wal():
        log("continuing an interrupted join")
    else:
        members = enter_cluster(declared, members, own)
    move_leadership_to_3_6(declared)
    archive_data()
    apply_declared(declared)
    grant_permit("existing", initial_cluster_of(declared, members))
    finish_join(declared)


def enter_cluster(declared: Declared, members: Sequence[Member], own: Optional[Member]) -> Sequence[Member]:
    """Removes the lost member, adds a learner in its place, and returns the new member list."""
    interrupted = [member for member in others_in(members, declared) if is_interrupted_join(declared, member)]
    others = [member for member in others_in(members, declared) if member not in interrupted]
    # Do not wait for declared controllers that have not joined yet. NOSPACE does not block a join either: a full
    # database accepts members, and the quota cannot be raised while a member is lost.
    unhealthy = health_blockers("is a member but is not healthy", others)
    refuse_on(declared, [*unhealthy, *alarm_blockers_except_nospace(declared)])
    needed = "the data of a new member and a snapshot need"
    refuse_on(declared, disk_space_blockers(2, needed, [member.client_url for member in others]))
    if own:
        save_snapshot(healthy_other(declared))
        remove_member(declared, own, healthy_other(declared), asked=declared.others)
        warn(f"it had no usable data, so it rejoins with a new member ID; the old member {own.id:x} was removed")
    for learner in interrupted:
        # etcd accepts one learner at a time, and that controller's turn comes only after this one's.
        remove_member(declared, learner, healthy_other(declared), asked=declared.others)
        warn(f"removed the learner at {learner.peer_url}, which never started; it joins again in its turn")
    # Archive before adding the learner, or a run after an interruption would start it on the old data.
    archive_data()

    def add_learner() -> bool:
        add = ("member", "add", declared.name, f"--peer-urls={declared.own_peer_url}", "--learner")
        return change(*add, at=healthy_other(declared)) or own_role_is(declared, learner=True)

    # etcd accepts a new member only after every voting member has been connected for 5 s.
    if not wait_until(60, "the cluster accepts the new learner", add_learner):
        raise Refusal("MEMBER_CHANGE_REFUSED", "the cluster did not accept a new learner", MEMBER_DOWN_ADVICE)
    return agreed_or_refuse(declared, declared.others, "the new member was not started")


def join_version_blockers(declared: Declared) -> Blockers:
    """
    A controller without data must not be the first to run a new minor version, because the checks for an upgrade need
    data.
    """
    running = [version for version in map(running_version, declared.others) if version]
    newest, oldest = max(running, key=minor_of, default=""), min(running, key=minor_of, default="")
    wanted, series = minor_of(declared.version), series_of(declared.version)
    if newest and wanted > minor_of(newest):
        yield Refusal(
            "UPGRADE_TOO_EARLY",
            f"no member runs etcd {series} yet, and a controller without data cannot be the first",
            f"set etcdVersion {newest}, run 'pulumi up', then upgrade",
        )
    elif oldest and wanted > minor_of(oldest) and cannot_read_old_log(declared.version):
        yield Refusal(
            "UPGRADE_TOO_EARLY",
            f"a member still runs etcd {oldest} and can send log entries that etcd {series} cannot read to a controller without data",
            f"set etcdVersion {oldest}, run 'pulumi up', then upgrade",
        )


def move_leadership_to_3_6(declared: Declared) -> None:
    """
    During an upgrade to 3.6, a leader on 3.5 may send the new member its whole log, with the v2 requests that make 3.6
    panic. An upgraded member has replaced those with a raft snapshot.
    """
    if minor_of(declared.version) != 6:
        return
    minors = {url: minor_of(version) for url, version in ask_all(running_version, declared.others).items() if version}
    upgraded = next((url for url, minor in minors.items() if minor == 6), "")
    for url in (url for url, minor in minors.items() if upgraded and minor == 5):
        fields = status(url)
        if fields["Leader"] == fields["MemberID"]:
            log(f"transferring the leadership to {upgraded}, which runs etcd 3.6")
            change("move-leader", f"{status(upgraded)['MemberID']:x}", at=url)


def own_role_is(declared: Declared, learner: bool) -> bool:
    """True if every answering member lists this one in that role."""
    own = own_member(declared, known_members(declared.others))
    return own is not None and own.is_learner == learner


def finish_join(declared: Declared) -> None:
    with closed_client_port():
        if is_down():
            start_declared()
        catch_up(declared)
        promote(declared)
    log("joined the cluster")


def catch_up(declared: Declared) -> None:
    def progress() -> Progress:
        """A learner first receives a snapshot, and then the entries that were written in the meantime."""
        mib = size_mib(DATA_DIR / "member")
        return or_default(
            lambda: progress_from_backlog(entries_behind(declared)), default=Progress(mib, f"{mib} MiB received")
        )

    has_caught_up = while_log_advances(declared, lambda: entries_behind(declared) < MAX_LAG)
    if not wait_until(300, "the learner has caught up", has_caught_up, progress):
        show_journal()
        what = "the learner did not catch up; it stays a learner, and the quorum is not affected. Run 'pulumi up' again"
        raise Refusal("NOT_CAUGHT_UP", what, MEMBER_DOWN_ADVICE)

    # etcd syncs the files that it receives, but not their directories, and could not start after a power loss.
    sync(DATA_DIR / "member")
    sync(DATA_DIR / "member/snap")


def promote(declared: Declared) -> None:
    def try_to_promote() -> bool:
        own = f"{status(LOCAL)['MemberID']:x}"
        return change("member", "promote", own, at=healthy_other(declared)) or own_role_is(declared, learner=False)

    if not wait_until(60, "the learner is promoted", try_to_promote):
        fix = f"run 'pulumi up' again. {MEMBER_DOWN_ADVICE}"
        raise Refusal("MEMBER_CHANGE_REFUSED", "the cluster refused to promote the learner", fix)
